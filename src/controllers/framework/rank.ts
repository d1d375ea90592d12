import { conditionOf, isReady } from '../../api/shared/pod-state.ts';
import { parseTime } from '../../base/time.ts';
import type { Pod } from './objects.ts';

const COST = 'controller.kubernetes.io/pod-deletion-cost';
const PHASES: Readonly<Record<string, number>> = { Pending: 0, Unknown: 1, Running: 2 };

interface Ranked {
  readonly pod: Pod;
  /** The number of pods on this pod's node, counting only the `related` pods passed to `podsToDelete`. */
  readonly neighbours: number;
}

const costOf = ({ metadata }: Pod): number => Number(metadata.annotations?.[COST] ?? 0) || 0;

const restartsOf = ({ status }: Pod): number =>
  ((status?.containerStatuses ?? []) as readonly { restartCount: number }[]).reduce(
    (most, { restartCount }) => Math.max(most, restartCount),
    0,
  );

/** Compares ages on a log2 scale (LogarithmicScaleDown, KEP-2185), younger first. A missing time sorts first. */
function younger(a: number, b: number, now: number): number {
  if (Number.isNaN(a) || Number.isNaN(b)) return Number.isNaN(a) === Number.isNaN(b) ? 0 : Number.isNaN(a) ? -1 : 1;
  const magnitude = (at: number): number => Math.floor(Math.log2(Math.max(1, (now - at) * 1e6)));
  return magnitude(a) - magnitude(b);
}

/**
 * Orders pods for scale-down (upstream: ActivePodsWithRanks). The first criterion on which two pods differ decides. A
 * pod is deleted earlier if it:
 * 1. is unscheduled;
 * 2. is not running;
 * 3. is not ready;
 * 4. has a lower deletion cost;
 * 5. has more `neighbours` on its node;
 * 6. has been ready for less time;
 * 7. has more restarts;
 * 8. is newer.
 */
function first(a: Ranked, b: Ranked, now: number): number {
  const has = (pod: Pod): number => (pod.spec.nodeName ? 1 : 0);
  const phase = ({ status }: Pod): number => PHASES[status?.phase ?? 'Pending'] ?? 0;
  const ready = (pod: Pod): number => (isReady(pod) ? 1 : 0);
  const since = (pod: Pod): number => parseTime(conditionOf(pod, 'Ready')?.lastTransitionTime ?? undefined);
  const createdAt = ({ metadata }: Pod): number => parseTime(metadata.creationTimestamp);
  const byReadiness = ready(a.pod) === 1 && ready(b.pod) === 1 ? younger(since(a.pod), since(b.pod), now) : 0;
  return (
    has(a.pod) - has(b.pod) ||
    phase(a.pod) - phase(b.pod) ||
    ready(a.pod) - ready(b.pod) ||
    costOf(a.pod) - costOf(b.pod) ||
    b.neighbours - a.neighbours ||
    byReadiness ||
    restartsOf(b.pod) - restartsOf(a.pod) ||
    younger(createdAt(a.pod), createdAt(b.pod), now) ||
    ((a.pod.metadata.uid ?? '') < (b.pod.metadata.uid ?? '') ? -1 : 1)
  );
}

/**
 * Picks `count` pods to delete in a scale-down. `related` holds the pods of all ReplicaSets with the same owner. Other
 * things being equal, pods are deleted first from the nodes that run the most related pods.
 */
export function podsToDelete(
  pods: readonly Pod[],
  related: readonly Pod[],
  count: number,
  now: number,
): readonly Pod[] {
  if (count >= pods.length) return pods;
  const onNode = new Map<string, number>();
  for (const { spec } of related) if (spec.nodeName) onNode.set(spec.nodeName, (onNode.get(spec.nodeName) ?? 0) + 1);
  return pods
    .map((pod) => ({ pod, neighbours: onNode.get(pod.spec.nodeName ?? '') ?? 0 }))
    .sort((a, b) => first(a, b, now))
    .slice(0, count)
    .map(({ pod }) => pod);
}
