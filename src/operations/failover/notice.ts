// Decides whether the leader is lost. A wrong "yes" costs a pause and no data, because the fence needs no clock. So the
// limits here only weigh a needless failover against a longer outage.
import type { FailoverStatus } from '../base/failover.ts';
import type { LeaderReport, StandbyReport } from '../databases/standby-driver.ts';
import { troubleOfData } from './lost-data.ts';
import { leaderReportIn, recordedIn, type Survey, standbyReportOf, witnessesIn } from './survey.ts';

/** For each trouble, how long it must last without a sign of progress, and how messages describe it. */
export const TROUBLES = {
  empty: { afterMs: 0, text: 'has started with an empty database' },
  behind: { afterMs: 0, text: 'has started with older data than its standbys have' },
  unreachable: { afterMs: 3000, text: 'answers neither the operator nor its standbys' },
  isolated: { afterMs: 3000, text: 'is cut off from its standbys' },
  unschedulable: { afterMs: 15_000, text: 'has a pod that no node can run' },
  hung: { afterMs: 20_000, text: 'does not answer queries' },
  disk: { afterMs: 20_000, text: 'cannot write its log' },
  crashing: { afterMs: 30_000, text: 'keeps crashing' },
  down: { afterMs: 120_000, text: 'does not start' },
} as const;

export type Trouble = keyof typeof TROUBLES;

/** As long as a standby's attempt to reach the leader takes. */
const SILENT_MS = 1900;
/** A survey that takes longer shows only that the operator itself was held up. */
const LONGEST_SURVEY_MS = 10_000;
const CRASH_LOOP_RESTARTS = 2;

export interface Suspicion {
  readonly trouble: Trouble;
  /** When the last sign of progress was seen, on the monotonic clock. */
  readonly since: number;
  readonly isLost: boolean;
  /** The leader's restarts when the suspicion began. */
  readonly restarts: number;
  /** The standbys' positions, which stand still if the leader commits nothing. */
  readonly positions: string;
}

const hasLostLeader = ({ leader, silentMs }: StandbyReport): boolean =>
  leader === 'silent' && (silentMs === null || silentMs >= SILENT_MS);

function troubleOfServer(leader: LeaderReport, witnesses: readonly StandbyReport[]): Trouble | undefined {
  // One standby cannot tell whether it or the leader has been cut off.
  if (witnesses.length >= 2 && witnesses.every(hasLostLeader)) return 'isolated';
  return leader.isWritingLog ? 'disk' : undefined;
}

function troubleIn(survey: Survey, record: FailoverStatus, hasCrashLoop: boolean): Trouble | undefined {
  const { pod, report, silence } = survey.leader;
  const witnesses = witnessesIn(survey, record);
  if (pod === null || survey.operation !== undefined || report?.role === 'follower') return undefined;
  const isStopping = pod.state === 'stopping';
  const ofData = troubleOfData(survey, record);
  if (ofData !== undefined) return ofData;
  if (report !== undefined) return isStopping ? undefined : troubleOfServer(report, witnesses);
  const isSilent = silence?.kind === 'unreachable';
  // A server that starts or stops does not answer its standbys either, and its kubelet says so while the node is up.
  const shouldAnswer = pod.isNodeLost || (pod.state === 'running' && pod.isReady && witnesses.length > 0);
  if (isSilent && shouldAnswer) return witnesses.every(hasLostLeader) ? 'unreachable' : undefined;
  // A new template would fail on the standby's volume too.
  if (isStopping || pod.revision !== record.revision) return undefined;
  if (pod.state === 'unschedulable') return 'unschedulable';
  if (pod.state === 'running' && silence?.kind === 'hung') return 'hung';
  // Without a witness, it may be the operator that is cut off.
  if ((isSilent && witnesses.length === 0) || witnesses.some(({ leader }) => leader === 'answers')) return undefined;
  return hasCrashLoop ? 'crashing' : 'down';
}

/** `began` is when this survey first asked the leader. Undefined if the leader is in no trouble that a failover cures. */
export function suspicionAfter(
  earlier: Suspicion | undefined,
  survey: Survey,
  record: FailoverStatus,
  { began, now }: { readonly began: number; readonly now: number },
): Suspicion | undefined {
  const { restarts: present = 0 } = survey.leader.pod ?? {};
  const restarts = Math.min(earlier?.restarts ?? present, present);
  const trouble = troubleIn(survey, record, present - restarts >= CRASH_LOOP_RESTARTS);
  if (trouble === undefined) return undefined;
  // A leader that is cut off goes on writing log, although it can acknowledge nothing.
  const members = [...(trouble === 'disk' ? [survey.leader] : []), ...recordedIn(survey, record)];
  const positions = members.map((each) => each?.report?.position).join();
  const isStarting = trouble === 'down' && survey.standbys.some((each) => standbyReportOf(each)?.leader === 'starting');
  const isUnchanged = !isStarting && earlier?.positions === positions && earlier.trouble === trouble;
  const since = isUnchanged ? earlier.since : Math.max(began, now - LONGEST_SURVEY_MS);
  // A survey may read the leader before its standbys. Only the next one shows that it had less than they did.
  const isRewritten = typeof leaderReportIn(survey)?.rewrittenBefore === 'number';
  const isConfirmed = isUnchanged || trouble !== 'behind' || isRewritten;
  return { trouble, since, isLost: isConfirmed && now - since >= TROUBLES[trouble].afterMs, restarts, positions };
}
