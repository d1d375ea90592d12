import { cause } from '../../base/cause.ts';
import { forceDeletePod } from '../../base/commands.ts';
import { unusable } from '../../base/facts/node-facts.ts';
import { setOf } from '../../base/facts/owner.ts';
import { deletionRequestedAt, isDone, isTerminating } from '../../base/facts/pod-facts.ts';
import { nodeLost } from '../../base/facts/pod-gates.ts';
import { toleratedSeconds } from '../../base/facts/toleration-facts.ts';
import { fix } from '../../base/finding.ts';
import type { Node, Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { ageText } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { SPLIT_BRAIN_RISK } from '../fixes.ts';

/** The pod's node is unreachable, not ready, or deleted. */
export const nodeLostOfPod = cause({
  id: 'node-lost',
  kind: 'Pod',
  applies(pod, world) {
    if (!nodeLost(pod, world) || isDone(pod)) return null;
    const { namespace = '', name = '' } = pod.metadata;
    const node = world.node(pod.spec.nodeName);
    if (node === undefined) {
      return {
        severity: 'waits',
        says: reason(
          'NodeDeleted',
          { node: pod.spec.nodeName },
          (p) => `node ${p.node} no longer exists; the pod will be garbage collected within a minute`,
        ),
        rule: {
          text: 'The pods of a deleted node are removed after a quarantine of 40 s.',
          source: 'pod garbage collection',
        },
      };
    }
    const where = { node: pod.spec.nodeName, state: unusable(node) };
    const found = {
      severity: 'follows',
      rule: {
        text: `A pod is removed only after its kubelet confirms that its containers have stopped${setOf(pod, world) === undefined ? '' : ', so that two members with the same name never run on the same data'}. Pods on a lost node are marked for deletion after tolerationSeconds (5 minutes by default), which does not remove them.`,
        source: 'at most one pod per identity; taint node.kubernetes.io/unreachable',
      },
      next: [subjectOf('Node', node)],
    } as const;
    if (!isTerminating(pod))
      return {
        ...found,
        says: reason('NodeLost', { ...where, ...evictionOf(pod, node, world) }, (p) => {
          const eviction =
            p.evictionInMs === undefined
              ? ''
              : `; the pod will be evicted in ${ageText(p.evictionInMs)} (tolerationSeconds ${p.tolerationSeconds})`;
          return `node ${p.node} is ${p.state}${p.toleratedIndefinitely ? '; the pod tolerates that indefinitely' : eviction}`;
        }),
      };
    return {
      ...found,
      says: reason(
        'TerminatingOnLostNode',
        { ...where, deletedMs: world.now - deletionRequestedAt(pod) },
        (p) =>
          `the pod was deleted ${ageText(p.deletedMs)} ago and is stuck in Terminating: node ${p.node} is ${p.state} and cannot confirm that its containers have stopped`,
      ),
      ways: [
        fix(
          'as a last resort, and only if the node is certainly powered off, force delete the pod; an attached volume follows after 6 minutes',
          forceDeletePod(namespace, name),
          SPLIT_BRAIN_RISK,
        ),
      ],
    };
  },
});

type Eviction = {
  readonly toleratedIndefinitely?: true;
  readonly evictionInMs?: number;
  readonly tolerationSeconds?: number;
};

/** When the node's taint will evict the pod; empty if that is not known yet. */
function evictionOf(pod: Pod, node: Node, world: World): Eviction {
  const taint = (node.spec.taints ?? []).find(
    ({ key, effect }) => effect === 'NoExecute' && /^node\.kubernetes\.io\/(unreachable|not-ready)$/.test(key),
  );
  if (taint === undefined) return {};
  const tolerationSeconds = toleratedSeconds(pod, taint);
  if (tolerationSeconds === Number.POSITIVE_INFINITY) return { toleratedIndefinitely: true };
  const evictionInMs = tolerationSeconds * 1000 - world.since(taint.timeAdded);
  return evictionInMs > 0 ? { evictionInMs, tolerationSeconds } : {};
}
