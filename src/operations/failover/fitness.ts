// Which standbys could take over, and whether a failover would lose nothing.
import type { FailoverStatus, SynchronousStandby } from '../base/failover.ts';
import type { Reason } from '../base/reason.ts';
import type { LeaderReport } from '../databases/standby-driver.ts';
import { failover, unfit } from './reasons.ts';
import { recordedIn, type SeenMember, type Survey, standbyReportOf } from './survey.ts';

/** A promotion needs room for a few log segments. If every volume is full, a failover would not help anyway. */
const LEAST_FREE_BYTES = 48 * 2 ** 20;

export const about = ({ name }: SeenMember, cause: Reason): Reason => failover.MemberUnfit({ member: name, cause });

export function whyUnfit(member: SeenMember, identity: string): Reason | null {
  const { report, silence, obstacle } = member;
  if (report === undefined) return unfit.NotQueried({ error: silence?.error ?? 'it has no pod' });
  if (report.role !== 'follower') return unfit.NotAStandby({});
  if (report.identity !== identity) return unfit.OtherDatabase({});
  return report.obstacle ?? obstacle ?? (report.freeBytes < LEAST_FREE_BYTES ? unfit.VolumeFull({}) : null);
}

/** What keeps a leader from being armed. Two of the causes matter only before Perdure's first reload. */
export function whyUnarmable(leader: LeaderReport, { leader: member, standbys }: Survey): Reason | null {
  const lasting = leader.obstacle ?? member.obstacle;
  if (lasting !== null || leader.waitsFor.length > 0) return lasting;
  if (leader.unloadedFile !== null) return unfit.UnloadedEdits({ file: leader.unloadedFile });
  const ownNames = standbys.map((each) => standbyReportOf(each)?.ownName);
  const outsider = leader.ownWait.find((name) => !ownNames.includes(name));
  return outsider === undefined ? null : unfit.WaitsForOutsider({ name: outsider });
}

function whyNotThatStandby(
  { name, claimUid }: SynchronousStandby,
  member: SeenMember | undefined,
  { identity, term }: FailoverStatus,
): string | undefined {
  if (member === undefined) return 'it has been scaled away';
  if (member.claimUid !== claimUid) return 'its claim has been replaced';
  if (member.report === undefined) return `it cannot be queried (${member.silence?.error ?? 'it has no pod'})`;
  const report = standbyReportOf(member);
  return report?.name === name && report.identity === identity && report.term <= term
    ? undefined
    : 'it is no longer that standby';
}

/** The standbys that could lead, whether or not they have every commit. */
export const candidatesIn = (survey: Survey, { identity }: FailoverStatus): readonly SeenMember[] =>
  survey.standbys.filter((each) => whyUnfit(each, identity) === null && each.report?.settings !== null);

/**
 * A commit needs one acknowledgement, so every recorded standby has to be detached. One that does not answer counts as
 * attached to the old leader.
 */
export function whyCannotFence(survey: Survey, record: FailoverStatus): Reason | null {
  if (!record.armed) return failover.NotArmed({});
  const members = recordedIn(survey, record);
  for (const [index, standby] of record.standbys.entries()) {
    const error = whyNotThatStandby(standby, members[index], record);
    if (error !== undefined) return failover.StandbyUnconfirmed({ member: standby.member, error });
  }
  return null;
}

export function whyCannotPromote(survey: Survey, record: FailoverStatus): Reason | null {
  const unfenced = whyCannotFence(survey, record);
  if (unfenced !== null) return unfenced;
  const recorded = recordedIn(survey, record).flatMap((each) => each ?? []);
  if (candidatesIn(survey, record).some((each) => recorded.includes(each))) return null;
  const causeOf = (member: SeenMember): Reason => {
    const cause = whyUnfit(member, record.identity);
    return cause === null ? failover.SettingsNotCopied({ member: member.name }) : about(member, cause);
  };
  return failover.NoStandby({ causes: recorded.map(causeOf) });
}

export interface Detached {
  readonly member: string;
  readonly position: number;
}

/**
 * The first of the `candidates` that has the whole log of every detached standby. Undefined if only a standby that
 * cannot lead has it.
 */
export function chooseSuccessor(detached: readonly Detached[], candidates: readonly string[]): Detached | undefined {
  const furthest = Math.max(...detached.map(({ position }) => position));
  return candidates.flatMap(
    (name) => detached.find((each) => each.member === name && each.position === furthest) ?? [],
  )[0];
}
