import { parseTime } from '../../../base/time.ts';
import { cause } from '../../base/cause.ts';
import { isNodeReady, nodeStateFor, readyCondition } from '../../base/facts/node-facts.ts';
import { conditionOf, deletionRequestedAt, isTerminating } from '../../base/facts/pod-facts.ts';
import { reason } from '../../base/reason.ts';
import { ageText, listed, namesOf, plural } from '../../base/text.ts';

/** The node is back after an outage, and is stopping the pods that were deleted in the meantime. */
export const nodeReturned = cause({
  id: 'node-returned',
  kind: 'Node',
  applies(node, world) {
    if (!isNodeReady(node)) return null;
    const returnedAt = parseTime(readyCondition(node)?.lastTransitionTime);
    const zombies = world.observed.pods.filter(
      (pod) =>
        pod.spec.nodeName === node.metadata.name &&
        isTerminating(pod) &&
        (conditionOf(pod, 'DisruptionTarget')?.reason === 'DeletionByTaintManager' ||
          deletionRequestedAt(pod) < returnedAt),
    );
    if (zombies.length === 0) return null;
    return {
      severity: 'waits',
      says: reason(
        'NodeReturned',
        { readyMs: nodeStateFor(node, world), pods: namesOf(zombies) },
        (p) =>
          `the node returned ${ageText(p.readyMs)} ago and is stopping ${listed(p.pods)}, which ${plural(p.pods, 'was', 'were')} deleted while it was unreachable`,
      ),
      rule: {
        text: 'A kubelet that returns first stops the deleted pods and then confirms their deletion. Only then does a StatefulSet recreate them.',
        source: 'metadata.deletionTimestamp',
      },
    };
  },
});
