import type { KubeObject } from '../../schema/object.ts';

/** The annotation that makes a Perdure node simulate a failure. Removing the annotation ends the failure. */
export const NODE_FAILURE = 'perdure.dev/failure';

/**
 * The failures that a node can simulate. With `power-off`, the node's containers are killed and its agent (Perdure's
 * kubelet) stops reporting, as after a power loss. With `cut-off`, the agent is partitioned from the API server, while
 * the containers keep running and stay reachable.
 */
export type NodeFailure = 'power-off' | 'cut-off';

/**
 * A special user whose streaming requests, such as exec and logs, still reach a node in the `cut-off` state. Tests
 * connect as this user to observe both sides of a partition.
 */
export const OBSERVER = 'perdure:observer';

/** The node's simulated failure; null if the annotation is absent or has an unknown value. */
export function failureOf(node: { readonly metadata: KubeObject['metadata'] }): NodeFailure | null {
  const value = node.metadata.annotations?.[NODE_FAILURE];
  return value === 'power-off' || value === 'cut-off' ? value : null;
}
