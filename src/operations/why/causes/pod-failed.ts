import { controllerOf } from '../../../client/meta.ts';
import { cause } from '../../base/cause.ts';
import { deletePod, kubectl } from '../../base/commands.ts';
import { exitParams, exitText, lastExit } from '../../base/facts/exits.ts';
import { setOf } from '../../base/facts/owner.ts';
import { isDone, isTerminating } from '../../base/facts/pod-facts.ts';
import { fix } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { detail } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { describePod } from '../fixes.ts';

/** The container that made the pod fail. */
function failedContainer({ status }: Pod, world: World) {
  // Check the regular containers first. Sidecars, which are listed among the init containers, are killed once the
  // regular containers have exited. A sidecar can therefore have a nonzero exit code without being the cause.
  for (const container of [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? []).toReversed()]) {
    const exit = lastExit(container);
    if (exit !== null && exit.exitCode !== 0) return { name: container.name, exit: exitParams(exit, world) };
  }
  return undefined;
}

/** The pod has terminated: it completed, failed, exceeded its deadline, or was evicted or rejected by its kubelet. */
export const podFailed = cause({
  id: 'pod-failed',
  kind: 'Pod',
  applies(pod, world) {
    if (!isDone(pod) || isTerminating(pod)) return null;
    const { namespace = '', name = '' } = pod.metadata;
    const set = setOf(pod, world);
    const rule = {
      text:
        set === undefined
          ? 'A pod that has terminated is never restarted.'
          : 'A StatefulSet deletes a terminated pod and recreates it immediately, without backoff.',
      source: 'status.phase',
    };
    if (pod.status.phase === 'Succeeded') {
      const says = reason('PodSucceeded', {}, () => 'the pod has completed: all containers exited with code 0');
      return { severity: set === undefined ? 'note' : 'waits', says, rule };
    }
    const recreations = world
      .events('StatefulSet', namespace, set?.metadata.name)
      .filter((event) => event.reason === 'SuccessfulDelete' && event.message.includes(`Pod ${name} `))
      .reduce((sum, { count }) => sum + count, 0);
    const { message, reason: why } = pod.status;
    const ways = [describePod(pod)];
    if (why === 'Evicted')
      ways.push(
        fix(
          `find what ran out on node ${pod.spec.nodeName}, and set the pod's requests to what it really uses`,
          kubectl(undefined, 'describe', 'node', pod.spec.nodeName ?? ''),
        ),
      );
    if (controllerOf(pod) === undefined)
      ways.push(fix('delete the pod, which has no controller', deletePod(namespace, name)));
    return {
      severity: set === undefined ? 'blocks' : 'waits',
      says: reason(
        'PodFailed',
        {
          reason: why,
          message: message && world.quoteInline(message),
          container: failedContainer(pod, world),
          recreations,
        },
        (p) => {
          const how =
            p.message || (p.container && `container ${p.container.name} terminated with ${exitText(p.container.exit)}`);
          const again = p.recreations > 1 ? `; it has been recreated ${p.recreations} times recently` : '';
          return `the pod has failed${p.reason === undefined ? '' : ` (${p.reason})`}${detail(how)}${again}`;
        },
      ),
      rule,
      ways,
    };
  },
});
