import { cause } from '../../base/cause.ts';
import { deletePod, kubectl } from '../../base/commands.ts';
import { exitText, lastExit } from '../../base/facts/exits.ts';
import { setOf } from '../../base/facts/owner.ts';
import { isTerminating } from '../../base/facts/pod-facts.ts';
import { type Fix, fix } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { counted, shortened } from '../../base/text.ts';

/** Which container made a pod fail, and how. */
function failure({ status }: Pod): string | undefined {
  if (status.phase !== 'Failed') return undefined;
  // Sidecars are among the init containers, and are killed once the others have ended.
  for (const container of [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? []).toReversed()]) {
    const exit = lastExit(container);
    if (exit !== null && exit.exitCode !== 0) return `${container.name} ended with ${exitText(exit)}`;
  }
  return undefined;
}

/** The pod has ended as a whole: evicted, rejected by its node, past its deadline, all containers done. */
export const podFailed = cause({
  id: 'pod-failed',
  kind: 'Pod',
  applies(pod, world) {
    const { phase, reason, message } = pod.status;
    if ((phase !== 'Failed' && phase !== 'Succeeded') || isTerminating(pod)) return null;
    const { namespace = '', name = '' } = pod.metadata;
    const set = setOf(pod, world);
    const removals = world
      .events('StatefulSet', namespace, set?.metadata.name)
      .filter(({ reason: why, message: text }) => why === 'SuccessfulDelete' && text.includes(`Pod ${name} `))
      .reduce((sum, { count }) => sum + count, 0);
    const again = removals > 1 ? `; it was made anew ${counted(removals, 'time')} lately` : '';
    const how = message === undefined ? failure(pod) : shortened(message).replace(/\.$/, '');
    const ways: Fix[] = [fix('see what happened', kubectl(namespace, 'describe', 'pod', name))];
    if (reason === 'Evicted')
      ways.push(
        fix(
          `find what fills node ${pod.spec.nodeName}, and ask for what the pod really uses so that it is not the first to go`,
          kubectl(undefined, 'describe', 'node', pod.spec.nodeName ?? ''),
        ),
      );
    if (set === undefined) ways.push(fix('delete it, nobody else will', deletePod(namespace, name)));
    return {
      severity: set === undefined ? 'blocks' : 'waits',
      says: `it is ${phase}${reason === undefined ? '' : ` (${reason})`}${how === undefined ? '' : `: ${how}`}${again}`,
      rule: {
        text:
          set === undefined
            ? 'A pod that has ended never runs again.'
            : 'A set deletes a pod that has ended and makes it anew at once, without a pause between attempts.',
        source: 'status.phase',
      },
      ways,
    };
  },
});
