// A leader that has come back with less than its standbys have. Whatever it acknowledges is on no standby, so it is
// silenced first, and a failover is safe only if it has acknowledged nothing.
import type { FailoverStatus } from '../base/failover.ts';
import { NO_STANDBY, type StandbyReport } from '../databases/standby-driver.ts';
import {
  leaderReportIn,
  recordedIn,
  type SeenMember,
  type SeenPod,
  type Survey,
  standbyReportOf,
  witnessesIn,
} from './survey.ts';

export const isSilenced = (survey: Pick<Survey, 'leader'>): boolean =>
  leaderReportIn(survey)?.waitsFor.includes(NO_STANDBY) === true;

/** A restore or an upgrade gives the standbys other data too. They then have new claims, or answer as other standbys. */
function haveKeptData(survey: Survey, record: FailoverStatus): boolean {
  const members = recordedIn(survey, record);
  return record.standbys.every(({ name, claimUid }, at) => {
    const member = members[at];
    return member?.claimUid === claimUid && (member.report === undefined || standbyReportOf(member)?.name === name);
  });
}

export function troubleOfData(survey: Survey, record: FailoverStatus): 'empty' | 'behind' | undefined {
  if (record.standbys.length === 0 || !haveKeptData(survey, record)) return undefined;
  const leader = leaderReportIn(survey);
  if (leader === undefined) return survey.startsEmpty ? 'empty' : undefined;
  if (leader.identity !== record.identity) return leader.isNew || isSilenced(survey) ? 'empty' : undefined;
  if (isSilenced(survey) || survey.hasDiverged) return 'behind';
  const isAhead = ({ isStreaming, position }: StandbyReport): boolean =>
    leader.timeline < record.timeline ||
    (!isStreaming && position > leader.position) ||
    position >= (leader.rewrittenBefore ?? Number.POSITIVE_INFINITY);
  const witnesses = witnessesIn(survey, record);
  const hasLostLog = leader.timeline < record.timeline || leader.rewrittenBefore !== null;
  // A standby that does not answer may have that log, and the next arming would erase the evidence.
  const mayBeAhead = hasLostLog && witnesses.length < record.standbys.length;
  return leader.timeline <= record.timeline && (mayBeAhead || witnesses.some(isAhead)) ? 'behind' : undefined;
}

/**
 * Whether a leader that was rolled back may have replaced the end of this standby's log with its own. The standby still
 * serves the earlier data, but a promotion would crash it, and it would then recover along the leader's log.
 */
export function mayBeOverwritten(member: SeenMember, survey: Survey, record: FailoverStatus): boolean {
  const leader = leaderReportIn(survey);
  const standby = standbyReportOf(member);
  if (standby === undefined) return false;
  if (standby.isOverwritten) return true;
  // A leader that was never checked can no longer be compared. A standby cannot replay the log of another history.
  if (leader === undefined) return standby.hasUnreplayedLog && !standby.isStreaming && hasServed(survey, record);
  if (leader.timeline !== record.timeline) return false;
  return troubleOfData(survey, record) === 'behind' && leader.position > standby.resumesAt;
}

export const areAllOverwritten = (survey: Survey, record: FailoverStatus): boolean =>
  record.standbys.length > 0 &&
  recordedIn(survey, record).every((member) => member !== undefined && mayBeOverwritten(member, survey, record));

/** An entrypoint runs its init scripts on a server that the network cannot reach, so those commits are no client's. */
function isOpenToClients(survey: Survey, record: FailoverStatus): boolean {
  return survey.leader.pod?.isReady === true || witnessesIn(survey, record).some(({ leader }) => leader === 'answers');
}

/** The restart count of the first container of this pod whose data no operator has checked. */
export const firstUnchecked = (pod: SeenPod, record: FailoverStatus): number =>
  pod.uid === record.podUid ? record.restarts + 1 : 0;

/**
 * Whether a container was Ready without being checked, and cannot be asked now. It may have started on an empty or
 * rolled-back volume, whose commits wait for no standby.
 */
function wasReadyUnchecked(survey: Survey, record: FailoverStatus): boolean {
  const { pod, silence } = survey.leader;
  if (pod?.lastReadyStart === undefined || pod.lastReadyStart < firstUnchecked(pod, record)) return false;
  const hasLostData = troubleOfData(survey, record) !== undefined;
  if (hasLostData) return pod.restarts > firstUnchecked(pod, record);
  // Without a probe, a container that crashes is Ready at each start.
  return leaderReportIn(survey) === undefined && (pod.hasReadinessProbe || silence?.kind === 'unreachable');
}

/** Whether the leader must be taken to have acknowledged a client's commit that waited for no recorded standby. */
export function hasServed(survey: Survey, record: FailoverStatus): boolean {
  const leader = leaderReportIn(survey);
  if (survey.clearance === undefined || wasReadyUnchecked(survey, record)) return true;
  const trouble = troubleOfData(survey, record);
  if (leader === undefined || trouble === undefined) return false;
  const isFromEarlierPod = trouble === 'empty' && leader.createdAt < (survey.leader.pod?.startedAt ?? 0);
  return isFromEarlierPod || (isOpenToClients(survey, record) && leader.hasCommitted);
}

/** Whether the leader may have acknowledged such a commit, or still could. */
export function mayServe(survey: Survey, record: FailoverStatus): boolean {
  const hasLostData = troubleOfData(survey, record) !== undefined;
  return hasServed(survey, record) || (hasLostData && isOpenToClients(survey, record) && !isSilenced(survey));
}
