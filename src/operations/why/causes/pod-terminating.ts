import { cause } from '../../base/cause.ts';
import { forceDeletePod } from '../../base/commands.ts';
import { isNodeReady } from '../../base/facts/node-facts.ts';
import { containersOf, deletionRequestedAt, isDone, isTerminating } from '../../base/facts/pod-facts.ts';
import { isHeldByFinalizers, nodeLost } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { ageText } from '../../base/text.ts';
import { readLog, SPLIT_BRAIN_RISK } from '../fixes.ts';

/** The extra time after the grace period that the kubelet is given to remove the pod. */
const SLACK_MS = 15_000;

/** The pod is terminating on a healthy node, within its grace period or beyond it. */
export const podTerminating = cause({
  id: 'pod-terminating',
  kind: 'Pod',
  applies(pod, world) {
    if (!isTerminating(pod) || isHeldByFinalizers(pod, world)) return null;
    // A pod on a lost node may still be running. Leave that case to the `node-lost` cause.
    if (nodeLost(pod, world) && !isDone(pod)) return null;
    const { namespace = '', name = '', deletionTimestamp } = pod.metadata;
    const overdueMs = world.since(deletionTimestamp);
    const deletedMs = world.now - deletionRequestedAt(pod);
    if (overdueMs <= SLACK_MS) {
      const preStop = containersOf(pod).find(({ spec }) => spec.lifecycle?.preStop !== undefined)?.spec.name;
      return {
        severity: 'waits',
        says: reason(
          'PodTerminating',
          { deletedMs, remainingMs: Math.max(0, -overdueMs), preStop },
          (p) =>
            `the pod was deleted ${ageText(p.deletedMs)} ago and is shutting down${p.preStop === undefined ? '' : ` (the preStop hook of ${p.preStop} runs before SIGTERM)`}; it will be killed in ${ageText(p.remainingMs)} at the latest`,
        ),
        rule: {
          text: 'The preStop hook and the shutdown share terminationGracePeriodSeconds. Whatever is still running after that is killed.',
          source: 'spec.terminationGracePeriodSeconds',
        },
      };
    }
    const node = world.node(pod.spec.nodeName);
    return {
      severity: 'blocks',
      says: reason(
        'GracePeriodExceeded',
        { deletedMs, overdueMs, node: pod.spec.nodeName },
        (p) =>
          `the pod was deleted ${ageText(p.deletedMs)} ago and its grace period ended ${ageText(p.overdueMs)} ago, but node ${p.node} has not removed it`,
      ),
      rule: {
        text: 'A pod is removed once its kubelet has stopped all containers and unmounted all volumes.',
        source: 'metadata.deletionTimestamp',
      },
      ways: [
        readLog(pod, pod.spec.containers[0]!.name),
        fix(
          'as a last resort, force delete the pod without waiting for the kubelet',
          forceDeletePod(namespace, name),
          SPLIT_BRAIN_RISK,
        ),
      ],
      next: node === undefined || isNodeReady(node) ? [] : [subjectOf('Node', node)],
    };
  },
});
