// Judges each updated member by the policy's metrics. The analysis does not hold the permit, so it never blocks a drain.
import { parseTime, rfc3339 } from '../../../base/time.ts';
import { type AnalysisSpec, type AnalysisStatus, type Metric, SKIP_ANALYSIS } from '../../base/analysis.ts';
import { revisionLabel } from '../../base/facts/pod-facts.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import type { Reason } from '../../base/reason.ts';
import { type Decision, type DecisionBase, holdingWith, overrideCommand } from '../decision.ts';
import { outdatedOf } from '../fence.ts';
import { about, metrics, type Statement } from '../reasons.ts';
import { focusOn } from '../sets.ts';
import { isObserved, type PolicySnapshot, whyUnhealthy } from '../snapshot.ts';
import type { Sample } from './prometheus.ts';
import { analysisOfUpgrade } from './upgrade.ts';

/** `ages` has the seconds since the newest sample that the query reads, for each pod. */
export type Measurement =
  | { readonly samples: readonly Sample[]; readonly ages: readonly Sample[] }
  | { readonly error: string };

/** Good measurements that are further apart, as across a restart of the operator, do not make one run. */
const MAX_GAP_MS = 5 * 60_000;

export interface AnalysisState {
  /** Undefined once there is nothing to judge. */
  readonly analysis: AnalysisStatus | undefined;
  /** Why the rollout must not go on. */
  readonly why?: Reason;
  readonly isHeld?: boolean;
  readonly events: readonly Statement[];
  readonly overrideUsed?: boolean;
}

/** The member under analysis. Undefined if the rollout that updated it has been undone or replaced. */
function subjectOf(snapshot: PolicySnapshot): Member | undefined {
  const { analysis } = snapshot.status;
  const { facts } = focusOn(analysis?.member, snapshot);
  const isCurrent = !isObserved(facts) || facts.updateRevision === analysis?.revision;
  return isCurrent ? facts.members.find(({ name }) => name === analysis?.member) : undefined;
}

const isUpdated = ({ pod }: Member, { revision }: AnalysisStatus): boolean =>
  pod !== null && revisionLabel(pod) === revision;

/** Going back to the revision that the other members run is never held by metrics. */
const isJudged = ({ facts, spec }: PolicySnapshot): boolean =>
  spec.analysis !== undefined && facts.currentRevision !== facts.updateRevision;

export function isMeasurementDue(snapshot: PolicySnapshot): boolean {
  const { status, facts, spec } = snapshot;
  const member = subjectOf(snapshot);
  if (spec.paused) return false;
  if (member === undefined) return isJudged(snapshot) && outdatedOf(facts).length > 0;
  return status.analysis?.breach === undefined;
}

/** Why a measurement says nothing about the member since it became healthy. */
function whyUnusable(
  { name }: Metric,
  { samples, ages }: Exclude<Measurement, { error: string }>,
  member: string,
  healthyForMs: number,
  snapshot: PolicySnapshot,
): Reason | null {
  if (samples.length === 0 || ages.length === 0 || samples.every(({ value }) => Number.isNaN(value)))
    return metrics.MetricMissing({ name });
  const ageOf = (pod: string): number | undefined => ages.find((each) => each.pod === pod)?.value;
  const others = focusOn(member, snapshot).facts.members.filter((each) => each.name !== member);
  const isPerMember = others.length > 0 && others.every((each) => ageOf(each.name) !== undefined);
  if (isPerMember && ageOf(member) === undefined) return metrics.MetricMissing({ name, member });
  const ageMs = Math.round(1000 * (ageOf(member) ?? Math.min(...ages.map(({ value }) => value))));
  if (!(ageMs <= snapshot.spec.analysis!.maxAgeMs)) return metrics.MetricStale({ name, ageMs });
  return ageMs > healthyForMs ? metrics.AwaitingSample({ name, member }) : null;
}

/** The value that is closest to a limit, or furthest beyond it. A series without traffic has NaN, and is left out. */
function worstOf({ name, min, max }: Metric, samples: readonly Sample[]) {
  const values = samples.map(({ value }) => value).filter((value) => !Number.isNaN(value));
  const [lowest, highest] = [Math.min(...values), Math.max(...values)];
  // JSON has no infinity.
  const storable = (value: number): number => Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, value));
  if (min !== undefined && lowest < min) return { name, value: storable(lowest), limit: min };
  if (max !== undefined && highest > max) return { name, value: storable(highest), limit: max };
  return { name, value: storable(max === undefined ? lowest : highest), limit: undefined };
}

function measured(stored: AnalysisStatus, spec: AnalysisSpec, snapshot: PolicySnapshot): AnalysisState {
  const { now, measurements = [] } = snapshot;
  const { passingSince: since, measuredAt, ...rest } = stored;
  const { member, healthySince, failures = 0 } = stored;
  const results = spec.metrics.map((metric, index) => {
    const measurement = measurements[index] ?? { error: 'it was not queried' };
    if ('error' in measurement) return metrics.MetricQueryFailed({ name: metric.name, error: measurement.error });
    const unusable = whyUnusable(metric, measurement, member, now - parseTime(healthySince), snapshot);
    return unusable ?? worstOf(metric, measurement.samples);
  });
  const known = results.flatMap((each) => ('reason' in each ? [] : each));
  const base = { ...rest, values: known.map(({ name, value }) => ({ name, value })) };
  const [breach] = known.flatMap(({ limit, ...each }) => (limit === undefined ? [] : { ...each, limit }));
  if (breach !== undefined) {
    const isFinal = failures >= spec.failureLimit;
    const analysis = { ...base, failures: failures + 1, ...(isFinal && { breach }) };
    const why = isFinal ? metrics.MetricBreached({ ...breach, member }) : metrics.MetricOutOfLimit(breach);
    return { analysis, why, isHeld: isFinal, events: [] };
  }
  const unknown = results.flatMap((each) => ('reason' in each ? each : []));
  const why = unknown.find(({ reason }) => reason !== 'AwaitingSample') ?? unknown[0];
  if (why !== undefined) return { analysis: base, why, isHeld: why.reason !== 'AwaitingSample', events: [] };
  const passingSince = since !== undefined && now - parseTime(measuredAt) <= MAX_GAP_MS ? since : rfc3339(now);
  const { soakMs } = snapshot.spec;
  if (now - parseTime(passingSince) >= soakMs)
    return { analysis: undefined, events: [about(member, metrics.MetricsPassed({ member }))] };
  const analysis = { ...base, passingSince, measuredAt: rfc3339(now) };
  return { analysis, why: metrics.WatchingMetrics({ member, soakMs }), events: [] };
}

/** Advances `status.analysis` by the measurements in the snapshot. */
export function checkAnalysis(snapshot: PolicySnapshot): AnalysisState {
  const { status, spec, now, override } = snapshot;
  const [stored, subject] = [status.analysis, subjectOf(snapshot)];
  if (stored === undefined || subject === undefined || spec.analysis === undefined)
    return { analysis: analysisOfUpgrade(snapshot), events: [] };
  const { member, breach } = stored;
  if (override === SKIP_ANALYSIS)
    return { analysis: undefined, events: [about(member, metrics.AnalysisOverridden({ member }))], overrideUsed: true };
  if (breach !== undefined)
    return { analysis: stored, why: metrics.MetricBreached({ ...breach, member }), isHeld: true, events: [] };
  const { healthySince = rfc3339(now), passingSince: _, measuredAt: __, ...restarted } = stored;
  if (!isUpdated(subject, stored) && subject.pod !== null) return { analysis: restarted, events: [] };
  const unhealthy = whyUnhealthy(subject, snapshot);
  if (unhealthy !== null) return { analysis: restarted, why: unhealthy, events: [] };
  const { initialDelayMs } = spec.analysis;
  if (spec.paused || now - parseTime(healthySince) < initialDelayMs)
    return {
      analysis: { ...restarted, healthySince },
      why: metrics.AnalysisDelayed({ member, initialDelayMs }),
      events: [],
    };
  return measured({ ...stored, healthySince }, spec.analysis, snapshot);
}

/** The decision to wait for the analysis, or null if the rollout may go on. */
export function awaitAnalysis(state: AnalysisState, snapshot: PolicySnapshot, given: DecisionBase): Decision | null {
  const { analysis, why, isHeld } = state;
  if (analysis === undefined || why === undefined) return null;
  const base = { ...given, requeueMs: given.requeueMs ?? snapshot.spec.observeMs };
  if (!isHeld) return { ...base, phase: 'Updating', why: about(analysis.member, why) };
  return holdingWith(about(analysis.member, why, overrideCommand(snapshot, SKIP_ANALYSIS)), snapshot, base);
}

/** Why no member may be updated: its metrics could not be judged afterwards. Their values do not count yet. */
export function whyUnmeasurable(snapshot: PolicySnapshot): Reason | null {
  const { measurements, spec } = snapshot;
  const failed = measurements?.findIndex((each) => 'error' in each) ?? -1;
  if (!isJudged(snapshot) || failed < 0) return null;
  const { error } = measurements![failed] as { readonly error: string };
  return metrics.MetricQueryFailed({ name: spec.analysis!.metrics[failed]!.name, error });
}

/** The analysis that begins with a member's update, if it gets one. */
export const analysisFor = ({ name }: Member, snapshot: PolicySnapshot): AnalysisStatus | null =>
  isJudged(snapshot) ? { member: name, revision: snapshot.facts.updateRevision } : null;
