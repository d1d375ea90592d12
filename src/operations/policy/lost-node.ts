// Kubernetes deletes the pods of a lost node because of a NoExecute taint. It gives up after one refusal, which would
// leave a member on that node for good. So such a deletion is never judged.
import type { Client } from '../../client/client.ts';
import { NODES } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import { isNodeReady, isOutOfService } from '../base/facts/node-facts.ts';
import { conditionOf, isReady } from '../base/facts/pod-facts.ts';
import type { Node, Pod } from '../base/observed.ts';

/** The reason of the DisruptionTarget condition that the taint eviction controller sets before it deletes a pod. */
export const TAINT_EVICTION = 'DeletionByTaintManager';

export function isTaintEviction(pod: Pod): boolean {
  const { status, reason } = conditionOf(pod, 'DisruptionTarget') ?? {};
  return status === 'True' && reason === TAINT_EVICTION;
}

/** Whether a pod is not Ready, or its node is down. A pod with a short toleration may still be marked Ready then. */
export async function isLost(pod: Pod, client: Client): Promise<boolean> {
  if (!isReady(pod)) return true;
  return client.get<Node>(NODES, pod.spec.nodeName ?? '').then(
    (node) => !isNodeReady(node) || isOutOfService(node),
    (error: unknown) => isStatus(error, 'NotFound'),
  );
}
