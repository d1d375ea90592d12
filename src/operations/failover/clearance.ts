// The wait is on the leader's volume, so a container that starts on an empty or rolled-back volume can acknowledge
// commits that no standby has. This decides whether that is ruled out for the containers that no operator has checked.
import type { FailoverStatus } from '../base/failover.ts';
import { firstUnchecked, isSilenced, troubleOfData } from './lost-data.ts';
import { type Clearance, leaderReportIn, type Survey, witnessesIn } from './survey.ts';

/** After a longer gap between two surveys, a container may have started, served and ended unseen. */
const LONGEST_GAP_MS = 10_000;

/** Undefined if this survey shows nothing about the leader's present container. */
function isHarmlessIn(survey: Survey, record: FailoverStatus, isUnchecked: boolean): boolean | undefined {
  if (leaderReportIn(survey) !== undefined) return troubleOfData(survey, record) === undefined || isSilenced(survey);
  if (isUnchecked && witnessesIn(survey, record).some(({ leader }) => leader === 'answers')) return false;
  return survey.startsEmpty === undefined ? undefined : !survey.startsEmpty;
}

/**
 * Undefined if a container that can no longer be asked may have served. What a container reports itself is left to
 * `hasServed`.
 */
export function clearanceAfter(
  earlier: Clearance | undefined,
  survey: Survey,
  record: FailoverStatus,
  now: number,
): Clearance | undefined {
  const { pod, report, silence } = survey.leader;
  const previous = earlier !== undefined && now - earlier.at <= LONGEST_GAP_MS ? earlier : undefined;
  const hasLostData = troubleOfData(survey, record) !== undefined;
  // The checked container had its data, so the kubelet has yet to report a restart.
  const restarts = pod && Math.max(pod.restarts, hasLostData ? firstUnchecked(pod, record) : 0);
  const container = `${pod?.uid}/${restarts}`;
  const isSameContainer = previous?.container === container;
  const uncheckedStarts = pod?.hasStarted ? pod.restarts + 1 - firstUnchecked(pod, record) : 0;
  const remembered = isSameContainer ? previous.isHarmless : undefined;
  const isHarmless = isHarmlessIn(survey, record, uncheckedStarts > 0) ?? remembered;
  const clearance = { at: now, container, isHarmless };
  if (report !== undefined && !hasLostData) return clearance;
  const hasEarlierStart = uncheckedStarts > 1 || survey.ranInEarlierPod;
  if (previous === undefined ? hasEarlierStart : !isSameContainer && previous.isHarmless === false) return undefined;
  const canBeAsked = report !== undefined || survey.startsEmpty !== undefined;
  // A container that has crashed between two surveys had no time to serve. One that is out of reach may still run.
  const wasBrief = previous !== undefined && silence?.kind !== 'unreachable';
  return canBeAsked || (isHarmless ?? (uncheckedStarts <= 0 || wasBrief)) ? clearance : undefined;
}
