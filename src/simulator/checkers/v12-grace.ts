import { parseTime } from '../../base/time.ts';
import type { CheckerDefinition } from './checker.ts';
import { isTerminating, podKey } from './facts.ts';

/**
 * Checking starts this long after the faults stop. The delay lets a kubelet that was down or partitioned recover and
 * resync.
 */
const BACK_MS = 45_000;
/**
 * A container may stop this long after its deadline. The margin covers the minimum grace period after a preStop hook, a
 * container start in progress, and timestamps that are rounded to seconds.
 */
const SLACK_MS = 10_000;
const AGENT = /^kubelet\/(.+)#\d+$/;

export const V12: CheckerDefinition = {
  id: 'V12',
  title: 'containers have stopped when their grace period ends, even if it was shortened',
  create({ history, clock, evaluated, violated }) {
    let healthyFromMs = Number.POSITIVE_INFINITY;
    /** Each node's current kubelet process, and the time of its first call. */
    const agents = new Map<string, { readonly program: string; readonly sinceMs: number }>();
    return {
      on(entry) {
        if (entry.kind === 'call') {
          const { program } = entry.call;
          const [, node] = AGENT.exec(program) ?? [];
          if (node !== undefined && agents.get(node)?.program !== program)
            agents.set(node, { program, sinceMs: clock.now() });
        }
        if (entry.kind === 'phase' && entry.what === 'healed') healthyFromMs = entry.atMs + BACK_MS;
        if (entry.kind !== 'exited' || entry.atMs < healthyFromMs) return;
        const { node, namespace, pod: name, podUid } = entry.container;
        const pod = history.now(podKey(namespace, name));
        if (pod === null || pod.metadata.uid !== podUid || !isTerminating(pod)) return;
        const changed = history
          .versions(podKey(namespace, name))
          .filter(({ object }) => object?.metadata.deletionTimestamp === pod.metadata.deletionTimestamp);
        if ((changed[0]?.atMs ?? 0) < healthyFromMs) return;
        evaluated();
        // A restarted kubelet does not know when termination began, so it grants the full grace period again, as in
        // upstream. After a restart, the grace period is therefore counted from that restart.
        const restartedGraceEndMs =
          (agents.get(node)?.sinceMs ?? 0) + (pod.metadata.deletionGracePeriodSeconds ?? 0) * 1_000;
        const lateMs = clock.now() - Math.max(parseTime(pod.metadata.deletionTimestamp ?? ''), restartedGraceEndMs);
        if (lateMs > SLACK_MS)
          violated(`${namespace}/${name} ended ${lateMs / 1_000} s after its grace period expired`);
      },
    };
  },
};
