// Decides whether the leader is lost. A wrong "yes" costs a pause and no data, because the fence needs no clock. So the
// limits here only weigh a needless failover against a longer outage.
import type { FailoverStatus } from '../base/failover.ts';
import type { StandbyReport } from '../databases/standby-driver.ts';
import { leaderReportIn, recordedIn, type Survey, standbyReportOf } from './survey.ts';

/** For each trouble, how long it must last without a sign of progress, and how messages describe it. */
export const TROUBLES = {
  empty: { afterMs: 0, text: 'has started with an empty database' },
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
const CRASH_LOOP_RESTARTS = 2;

export interface Suspicion {
  readonly trouble: Trouble;
  /** When the last sign of progress was seen, on the monotonic clock. */
  readonly since: number;
  readonly isLost: boolean;
  /** The leader's restarts when the suspicion began. */
  readonly restarts: number;
  /** The positions of all members, which stand still if the leader commits nothing. */
  readonly positions: string;
}

const hasLostLeader = ({ leader, silentMs }: StandbyReport): boolean =>
  leader === 'silent' && (silentMs === null || silentMs >= SILENT_MS);

function troubleOfServer(survey: Survey, record: FailoverStatus, witnesses: readonly StandbyReport[]) {
  const leader = leaderReportIn(survey);
  if (leader === undefined) return undefined;
  if (leader.identity !== record.identity) {
    // A restore or an upgrade also replaces the standbys' claims.
    const keptData = recordedIn(survey, record).every((each, at) => each?.claimUid === record.standbys[at]?.claimUid);
    return leader.isNew && keptData ? 'empty' : undefined;
  }
  // One standby cannot tell whether it or the leader has been cut off.
  if (witnesses.length >= 2 && witnesses.every(hasLostLeader)) return 'isolated';
  return leader.isWritingLog ? 'disk' : undefined;
}

function troubleIn(survey: Survey, record: FailoverStatus, hasCrashLoop: boolean): Trouble | undefined {
  const { pod, report, silence } = survey.leader;
  const witnesses = recordedIn(survey, record).flatMap((each) => standbyReportOf(each) ?? []);
  if (pod === null || pod.state === 'stopping' || survey.operation !== undefined) return undefined;
  if (report !== undefined) return troubleOfServer(survey, record, witnesses);
  const isMissed = witnesses.every(hasLostLeader);
  if (pod.state === 'running' && silence?.kind === 'unreachable') return isMissed ? 'unreachable' : undefined;
  // A new template would fail on the standby's volume too.
  if (pod.revision !== record.revision) return undefined;
  if (pod.state === 'unschedulable') return 'unschedulable';
  if (pod.state === 'running' && silence?.kind === 'hung') return 'hung';
  if (witnesses.some(({ leader }) => leader === 'answers')) return undefined;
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
  const positions = [survey.leader, ...recordedIn(survey, record)].map((each) => each?.report?.position).join();
  const isStarting = trouble === 'down' && survey.standbys.some((each) => standbyReportOf(each)?.leader === 'starting');
  const isProgressing = isStarting || earlier?.positions !== positions;
  const since = isProgressing || earlier.trouble !== trouble ? began : earlier.since;
  return { trouble, since, isLost: now - since >= TROUBLES[trouble].afterMs, restarts, positions };
}
