import { conditionOf, isReady, isTerminating } from '../../api/shared/pod-state.ts';
import { parseTime } from '../../base/time.ts';
import type { Pod } from '../framework/objects.ts';

/** During this period after a pod starts, its CPU usage may reflect startup, not load. */
const CPU_INITIALIZATION_MS = 300_000;
/** An unready pod counts as "never ready" if its Ready condition last changed this soon after the pod started. */
const INITIAL_READINESS_MS = 30_000;

/** One pod's value for a metric, in thousandths of the metric's unit (millicores for CPU). */
export interface PodMetric {
  readonly value: number;
  /** End of the measurement window. */
  readonly at: number;
  readonly windowMs: number;
}

/** The fraction by which usage may deviate from the target without causing scaling. */
export interface Tolerances {
  readonly up: number;
  readonly down: number;
}

export interface Usage {
  /** Pods that match the target's selector. */
  readonly pods: readonly Pod[];
  readonly metrics: ReadonlyMap<string, PodMetric>;
  readonly resource: string;
  readonly currentReplicas: number;
  readonly tolerances: Tolerances;
  readonly now: number;
}

/** The target: a percentage of the pods' requests, or an average value per pod. */
type Goal =
  | { readonly utilization: number; readonly requests: ReadonlyMap<string, number> }
  | { readonly average: number };

export interface Proposal {
  readonly replicas: number;
  /** The average usage per pod, in thousandths of the metric's unit. */
  readonly average: number;
  /** Percentage of the requests, or null if the target is an average value. */
  readonly utilization: number | null;
}

type Values = ReadonlyMap<string, number>;

interface Ratio {
  readonly ratio: number;
  readonly average: number;
  readonly utilization: number | null;
}

function ratioOf(values: Values, goal: Goal): Ratio {
  let used = 0;
  if ('average' in goal) {
    for (const value of values.values()) used += value;
    const average = Math.trunc(used / values.size);
    return { ratio: average / goal.average, average, utilization: null };
  }
  let [requested, count] = [0, 0];
  for (const [name, value] of values) {
    const request = goal.requests.get(name);
    if (request === undefined) continue;
    used += value;
    requested += request;
    count++;
  }
  if (requested === 0) throw new Error('no metrics returned matched known pods');
  const utilization = Math.trunc((used * 100) / requested);
  return { ratio: utilization / goal.utilization, average: Math.trunc(used / count), utilization };
}

/** Whether the pod is still starting, so that its CPU usage must be ignored. */
function isStarting(pod: Pod, { at, windowMs }: PodMetric, now: number): boolean {
  const ready = conditionOf(pod, 'Ready');
  const started = parseTime(pod.status?.startTime as string | undefined);
  if (ready === undefined || Number.isNaN(started)) return true;
  const since = parseTime(ready.lastTransitionTime);
  if (started + CPU_INITIALIZATION_MS > now) return ready.status === 'False' || at < since + windowMs;
  return ready.status === 'False' && started + INITIAL_READINESS_MS > since;
}

interface Groups {
  readonly ready: Values;
  readonly unready: readonly string[];
  readonly missing: readonly string[];
}

function group({ pods, metrics, resource, now }: Usage): Groups {
  const ready = new Map<string, number>();
  const [unready, missing]: [string[], string[]] = [[], []];
  for (const pod of pods) {
    const { name = '' } = pod.metadata;
    const phase = pod.status?.phase;
    if (isTerminating(pod) || phase === 'Failed') continue;
    const metric = metrics.get(name);
    if (phase === 'Pending') unready.push(name);
    else if (metric === undefined) missing.push(name);
    else if (resource === 'cpu' && isStarting(pod, metric, now)) unready.push(name);
    else ready.set(name, metric.value);
  }
  return { ready, unready, missing };
}

const isTolerated = ({ up, down }: Tolerances, ratio: number): boolean => 1 - down <= ratio && ratio <= 1 + up;

/** Computes the replica count from one value for the whole workload, given a per-pod or a total target. */
export function proposeForTotal(
  usage: Pick<Usage, 'pods' | 'currentReplicas' | 'tolerances'> & { readonly observedReplicas: number },
  total: number,
  goal: { readonly perPod: number } | { readonly total: number },
): number {
  const { pods, currentReplicas, observedReplicas, tolerances } = usage;
  if ('perPod' in goal) {
    const isClose = isTolerated(tolerances, total / (goal.perPod * observedReplicas));
    return isClose ? observedReplicas : Math.ceil(total / goal.perPod);
  }
  const ratio = total / goal.total;
  if (isTolerated(tolerances, ratio)) return currentReplicas;
  if (pods.length === 0)
    throw new Error('unable to calculate ready pods: no pods returned by selector while calculating replica count');
  const ready = pods.filter((pod) => pod.status?.phase === 'Running' && isReady(pod));
  return Math.ceil(ratio * ready.length);
}

/**
 * Computes the replica count from per-pod usage (upstream: pkg/controller/podautoscaler/replica_calculator.go). Pods without
 * metrics are assumed to have the value that causes the least scaling.
 */
export function propose(usage: Usage, goal: Goal): Proposal {
  const { currentReplicas, tolerances } = usage;
  const { ready, unready, missing } = group(usage);
  if (ready.size === 0) throw new Error('did not receive metrics for targeted pods (pods might be unready)');
  const { ratio, average, utilization } = ratioOf(ready, goal);
  const stay: Proposal = { replicas: currentReplicas, average, utilization };
  const isWithin = (value: number): boolean => isTolerated(tolerances, value);
  const upWithUnready = unready.length > 0 && ratio > 1;
  if (!upWithUnready && missing.length === 0) {
    return isWithin(ratio) ? stay : { ...stay, replicas: Math.ceil(ratio * ready.size) };
  }
  const values = new Map(ready);
  if (ratio < 1) {
    for (const name of missing) {
      const full =
        'average' in goal
          ? goal.average
          : Math.trunc(((goal.requests.get(name) ?? 0) * Math.max(100, goal.utilization)) / 100);
      values.set(name, full);
    }
  } else if (ratio > 1) for (const name of missing) values.set(name, 0);
  if (upWithUnready) for (const name of unready) values.set(name, 0);
  const { ratio: conservative } = ratioOf(values, goal);
  if (isWithin(conservative) || (ratio < 1 && conservative > 1) || (ratio > 1 && conservative < 1)) return stay;
  const replicas = Math.ceil(conservative * values.size);
  const turned = (conservative < 1 && replicas > currentReplicas) || (conservative > 1 && replicas < currentReplicas);
  return turned ? stay : { ...stay, replicas };
}
