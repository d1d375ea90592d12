// The condition CanFailOver.
import { parseTime } from '../../base/time.ts';
import type { FailoverStatus } from '../base/failover.ts';
import type { Reason } from '../base/reason.ts';
import { about, whyCannotPromote, whyUnarmable, whyUnfit } from './fitness.ts';
import { areAllOverwritten, mayServe, troubleOfData } from './lost-data.ts';
import { failover, unfit } from './reasons.ts';
import { leaderReportIn, recordedIn, type Survey, waitsAsRecorded } from './survey.ts';

export interface Verdict {
  /** Null if it is unknown. */
  readonly holds: boolean | null;
  readonly why: Reason;
}

export const cannot = (why: Reason): Verdict => ({ holds: false, why });

/** While no operator looks, a user or a chart may turn the wait off. It allows for the replacement of an operator. */
const EVIDENCE_MS = 10 * 60_000;

export const isEvidenceFresh = ({ observedAt }: FailoverStatus, now: number): boolean =>
  now - parseTime(observedAt) < EVIDENCE_MS;

/** Why the operator may not replace a lost leader by itself. */
export function whyNoFailover(survey: Survey, record: FailoverStatus, now: number): Reason | null {
  if (survey.operation !== undefined) return failover.OperationInTheWay({ command: survey.operation });
  if (areAllOverwritten(survey, record)) return failover.StandbysOverwritten({});
  if (mayServe(survey, record)) return failover.LeaderHasServed({ member: record.leader });
  const leader = leaderReportIn(survey);
  const hasItsData = leader !== undefined && troubleOfData(survey, record) === undefined;
  if (hasItsData && !waitsAsRecorded(leader, record)) return failover.NotArmed({});
  const ageMs = now - parseTime(record.observedAt);
  return (
    whyCannotPromote(survey, record) ?? (isEvidenceFresh(record, now) ? null : failover.EvidenceExpired({ ageMs }))
  );
}

/** `error` is that of a step that has just failed. */
export function verdictOn(survey: Survey, record: FailoverStatus, now: number, error?: string): Verdict {
  const leader = leaderReportIn(survey);
  if (leader === undefined) {
    const { name: member, silence } = survey.leader;
    return { holds: null, why: failover.LeaderUnknown({ member, error: silence?.error ?? 'it does not lead' }) };
  }
  const obstacle = whyUnarmable(leader, survey);
  if (obstacle !== null) return cannot(about(survey.leader, obstacle));
  const recorded = recordedIn(survey, record).flatMap((each) => each ?? []);
  const isFollowed = leader.followers.some(({ name }) => leader.waitsFor.includes(name));
  if (!record.armed || !isFollowed) {
    const causes = survey.standbys.map((each) =>
      about(each, whyUnfit(each, leader.identity) ?? unfit.NotFollowing({})),
    );
    const hasPromise = survey.standbys.some(
      (each) => whyUnfit(each, leader.identity) === null && each.report?.role === 'follower' && each.report.isStreaming,
    );
    return cannot(hasPromise || error !== undefined ? failover.Arming({ error }) : failover.NoStandby({ causes }));
  }
  const lacking = recorded.find(({ report }) => report !== undefined && report.settings !== leader.settings);
  const why = whyNoFailover(survey, record, now) ?? (lacking && failover.SettingsNotCopied({ member: lacking.name }));
  return why ? cannot(why) : { holds: true, why: failover.Armed({ standbys: recorded.map(({ name }) => name) }) };
}
