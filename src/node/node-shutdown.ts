import type { Clock, Timer } from '../base/clock.ts';
import { parseGoDuration } from '../base/time.ts';
import type { KubeObject } from '../schema/object.ts';
import type { PodVerdict } from './pod/verdict.ts';
import type { PodWorker } from './pod/worker.ts';
import { isCritical } from './pressure/rank.ts';

/** The grace period of a node shutdown. The last `criticalMs` of it is reserved for critical pods. */
export interface ShutdownGrace {
  readonly totalMs: number;
  readonly criticalMs: number;
}

const MESSAGE = 'Pod was terminated in response to imminent node shutdown.';
const VERDICT: PodVerdict = {
  reason: 'Terminated',
  message: MESSAGE,
  disruption: { reason: 'TerminationByKubelet', message: MESSAGE },
};

/** The admission failure for pods on a node that is shutting down (pkg/kubelet/nodeshutdown). */
export const NODE_SHUTDOWN = {
  reason: 'NodeShutdown',
  message: 'Pod was rejected as the node is shutting down.',
};

/**
 * The Node annotation that triggers a graceful shutdown. Its value is the total grace period, optionally followed by
 * the part reserved for critical pods (`30s` or `30s,10s`). Removing the annotation starts the node again.
 */
export const SHUTDOWN = 'perdure.dev/shutdown';

/** Parses the shutdown annotation. Returns null if it is absent, and throws RangeError if it is invalid. */
export function shutdownOf(node: KubeObject): ShutdownGrace | null {
  const text: string | undefined = node.metadata.annotations?.[SHUTDOWN];
  if (text === undefined) return null;
  const [total = '', critical = '0s', ...more] = text.split(',');
  const grace = { totalMs: parseGoDuration(total), criticalMs: parseGoDuration(critical) };
  if (more.length > 0 || grace.criticalMs < 0 || grace.totalMs < grace.criticalMs)
    throw new RangeError(`expected a grace period, optionally followed by its share for critical pods, not "${text}"`);
  return grace;
}

/**
 * Terminates pods for a node shutdown. Regular pods go first, and have up to `totalMs - criticalMs` to exit. Critical
 * pods then have up to `criticalMs`. No pod gets longer than its own grace period. `ended(workers)` must resolve once
 * those workers are cleaned up.
 */
export async function endPods(
  workers: Iterable<PodWorker>,
  { totalMs, criticalMs }: ShutdownGrace,
  clock: Clock,
  ended: (workers: readonly PodWorker[]) => Promise<void>,
): Promise<void> {
  const all = [...workers];
  const critical = ({ pod }: PodWorker): boolean => isCritical(pod);
  const parts: readonly (readonly [readonly PodWorker[], number])[] = [
    [all.filter((worker) => !critical(worker)), totalMs - criticalMs],
    [all.filter(critical), criticalMs],
  ];
  for (const [group, limitMs] of parts) {
    if (group.length === 0) continue;
    for (const worker of group) worker.evict(VERDICT, Math.min(worker.graceMs(), limitMs));
    let timer: Timer | undefined;
    const expired = new Promise<void>((resolve) => {
      timer = clock.setTimer(limitMs, resolve);
    });
    await Promise.race([ended(group), expired]).finally(() => timer?.cancel());
  }
}
