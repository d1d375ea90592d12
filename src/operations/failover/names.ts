// The names under which standbys acknowledge commits. Each has the term in which it was given, so a deposed leader
// waits for names that no standby takes again.

/** Leaves room for the term within a name of 63 bytes. */
const MEMBER_LENGTH = 40;

export const standbyName = (member: string, term: number): string =>
  `perdure_${term}_${member.replace(/[^a-z0-9]/g, '_').slice(-MEMBER_LENGTH)}`;

/** Whether this member got the name since `firstTerm`. A copy of a standby's volume has the name of another member. */
export function isCurrentName(name: string | null, member: string, firstTerm: number): name is string {
  const term = Number(name?.split('_')[1]);
  return term >= firstTerm && name === standbyName(member, term);
}
