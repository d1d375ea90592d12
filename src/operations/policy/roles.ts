import type { KnownLeader } from '../base/data-policy.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Pod } from '../base/observed.ts';
import { lagsOf, leaderOf, whyDiverged } from '../members/lineage.ts';

/** The label that role Services select by. */
export const ROLE_LABEL = 'perdure.dev/role';

interface RoleChange {
  readonly member: string;
  readonly uid: string;
  /** The new value of the role label, or null to remove the label. */
  readonly role: 'leader' | 'follower' | null;
}

/** The leader with the latest term. Undefined if there is none, or more than one. */
function newestLeader(members: readonly MemberFacts[]): MemberFacts | undefined {
  const leaders = members.filter(({ role }) => role === 'leader');
  const newest = Math.max(...leaders.map(({ term }) => term ?? 0));
  const first = leaders.filter(({ term }) => (term ?? 0) === newest);
  return first.length === 1 ? first[0] : undefined;
}

export function leaderAfter(last: KnownLeader | undefined, data: SetDataFacts): KnownLeader | undefined {
  const reported = newestLeader(data.members);
  if (reported === undefined || (reported.term ?? 0) < (last?.term ?? 0)) return last;
  return { member: reported.name, ...(reported.term === null ? {} : { term: reported.term }) };
}

/** Without a leader nothing newer exists, and the followers go on serving reads. */
function servesOldData(follower: MemberFacts, data: SetDataFacts, maxLag: number): boolean {
  if (leaderOf(follower, data) === undefined) return false;
  const { link } = follower;
  const isCutOff = link?.known === true && !(link.value.receiving && link.value.applying);
  return isCutOff || whyDiverged(follower, data) !== null || (lagsOf(follower, data).received ?? 0) > maxLag;
}

/**
 * Lists the changes to the pods' role labels. The new leader comes last, so that two pods are never labelled `leader`
 * at once. An unresponsive member keeps its label; Services skip it anyway if it is not Ready. The exception is a
 * former leader, which loses its label as soon as another member leads. A follower has its label only while it
 * replicates, within `maxLag`.
 */
export function roleChanges(
  pods: readonly Pod[],
  data: SetDataFacts,
  leader: KnownLeader | undefined,
  maxLag: number,
): readonly RoleChange[] {
  const changes = pods.flatMap(({ metadata }): readonly RoleChange[] => {
    const { name = '', uid = '' } = metadata;
    const label = metadata.labels?.[ROLE_LABEL] ?? null;
    const report = data.members.find((member) => member.name === name);
    const reported = report?.role ?? null;
    const follows = reported === 'follower' && !servesOldData(report!, data, maxLag);
    const other = reported === null && label !== 'leader' ? label : follows ? 'follower' : null;
    const role = name === leader?.member && reported !== 'follower' ? 'leader' : (other as RoleChange['role']);
    return role === label ? [] : [{ member: name, uid, role }];
  });
  return [...changes.filter(({ role }) => role !== 'leader'), ...changes.filter(({ role }) => role === 'leader')];
}
