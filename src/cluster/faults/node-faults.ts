import { NODE_FAILURE, type NodeFailure } from '../../api/shared/node-failure.ts';
import { allOf } from '../../base/promises.ts';
import { NODES } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import type { NodeFailures } from '../node-failures.ts';
import { type Attempt, observe, Refusal } from './attempt.ts';
import type { FaultHost } from './host.ts';

/** Throws a Refusal unless the nodes exist and have not failed already. */
export function requireHealthy({ informers }: FaultHost, failures: NodeFailures, nodes: readonly string[]): void {
  for (const node of nodes) {
    const state = failures.stateOf(node);
    if (state !== 'on') throw new Refusal('Conflict', `node ${node} already has the failure ${state}. Heal it first.`);
    if (informers.informer(NODES).get(undefined, node) === undefined)
      throw new Refusal('NothingToHit', `the Node ${node} was deleted`);
  }
}

/** Sets or removes the `perdure.dev/failure` annotation, and waits until the node is in the requested state. */
async function annotate(host: FaultHost, failures: NodeFailures, node: string, failure: NodeFailure | null) {
  await host.client
    .patch(NODES, node, 'merge', { metadata: { annotations: { [NODE_FAILURE]: failure } } })
    .catch((error: unknown) => {
      if (failure !== null || !isStatus(error, 'NotFound')) throw error;
      // A failed node whose Node object was deleted recovers only when the object is recreated.
      return host.client.create(NODES, { apiVersion: 'v1', kind: 'Node', metadata: { name: node } });
    });
  const wanted = failure ?? 'on';
  await observe(host.clock, `node ${node} has not changed to ${wanted}`, () => failures.stateOf(node) === wanted);
}

/** Records a failure in the nodes' annotations, so that it is visible in kubectl and survives a restart of Perdure. */
export async function failNodes(
  host: FaultHost,
  failures: NodeFailures,
  { nodes, failure }: { readonly nodes: readonly string[]; readonly failure: NodeFailure },
  attempt: Attempt,
): Promise<void> {
  attempt.onHeal(() => allOf(nodes.map((node) => annotate(host, failures, node, null))));
  await allOf(nodes.map((node) => annotate(host, failures, node, failure)));
  proveDisconnected(host, nodes, attempt);
}

export function proveDisconnected({ manager }: FaultHost, nodes: readonly string[], attempt: Attempt): void {
  for (const node of nodes) {
    if (manager.directory(node) !== null) throw new Error(`the API server still reaches node ${node}`);
    attempt.saw('AgentDisconnected', node, 'the API server cannot reach the node agent');
  }
}
