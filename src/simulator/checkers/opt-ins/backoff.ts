import { parseGoDuration, parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Checker, CheckerDefinition } from '../checker.ts';
import { annotationOf, indexOf, isFinished, ordinalOf, partitionOf, podKey, REVISION_LABEL } from '../facts.ts';

const OPT_IN_BACKOFF = 'perdure.dev/ordinal-backoff';
const FAILURES = 'perdure.dev/ordinal-failures';

/** Parses a range such as `10s..5m` into milliseconds. Returns null if it is invalid. */
function rangeOf(set: KubeObject): readonly [number, number] | null {
  const match = /^(.+)\.\.(.+)$/.exec(annotationOf(set, OPT_IN_BACKOFF) ?? '');
  if (match === null) return null;
  try {
    return [parseGoDuration(match[1]!.trim()), parseGoDuration(match[2]!.trim())];
  } catch {
    return null;
  }
}

/** When the pod's last container exited, or -Infinity if its status does not show that. */
function endOf(pod: KubeObject): number {
  const ends = (pod.status?.containerStatuses ?? []).map(
    (status: { state?: { terminated?: { finishedAt?: string } } }) => parseTime(status.state?.terminated?.finishedAt),
  );
  return Math.max(Number.NEGATIVE_INFINITY, ...ends.filter((end: number) => !Number.isNaN(end)));
}

/**
 * Checks the `perdure.dev/ordinal-backoff` opt-in. The StatefulSet controller replaces a failed pod by deleting and
 * recreating it. If the pod has failed repeatedly, the controller must wait for the backoff to expire before the
 * delete.
 */
export const BACKOFF: CheckerDefinition = {
  id: 'O3',
  title: 'a member that fails repeatedly is not recreated before its backoff ends',
  create({ history, decisions, evaluated, violated }): Checker {
    return {
      on(entry) {
        if (entry.kind !== 'call' || entry.call.verb !== 'delete' || entry.call.target.resource !== 'pods') return;
        const decision = decisions.ofPod(entry);
        if (decision === null) return;
        const { set, nowMs } = decision;
        const range = rangeOf(set);
        const pod = history.now(podKey(set.metadata.namespace ?? '', entry.call.name));
        if (range === null || pod === null || !isFinished(pod)) return;
        const index = indexOf(set, ordinalOf(pod));
        const isWanted = decisions.updateRevisions(set).has(pod.metadata.labels?.[REVISION_LABEL] ?? '');
        const before = Number(annotationOf(pod, FAILURES) ?? 0);
        const end = endOf(pod);
        const lived = end - parseTime(pod.metadata.creationTimestamp);
        // Skip the check if any of these is true:
        // - The pod is below the partition, or is not at the update revision.
        // - This is the pod's first failure.
        // - The pod ran for at least twice the maximum delay, which resets its failure count.
        // - The pod's timestamps are unusable.
        if (index < partitionOf(set) || !isWanted || before < 1 || !(lived < 2 * range[1])) return;
        const delay = Math.min(range[1], range[0] * 2 ** (before - 1));
        const early = end + delay - nowMs;
        if (early > 2 * delay) return;
        evaluated();
        if (early > 0)
          violated(
            `${set.metadata.name} deleted ${pod.metadata.name} ${early} ms before its ${delay} ms backoff ended`,
          );
      },
    };
  },
};
