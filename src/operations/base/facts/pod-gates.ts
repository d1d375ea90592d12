import type { ContainerStatus, Pod } from '../observed.ts';
import type { World } from '../world.ts';
import { isNodeReady, isUnreachable } from './node-facts.ts';
import { type ContainerView, conditionOf, containersOf, isDone, isTerminating } from './pod-facts.ts';
import { parseSchedulingMessage, type SchedulingMessage } from './scheduling-message.ts';

/** The pod's node is not ready or no longer exists, so the pod's status is stale. */
export function nodeLost(pod: Pod, world: World): boolean {
  const name = pod.spec.nodeName;
  if (name === undefined || !world.sees('nodes')) return false;
  const node = world.node(name);
  return node === undefined || isUnreachable(node) || !isNodeReady(node);
}

/**
 * Whether the pod is expected to be running, and its node is healthy. Only then can the containers' statuses explain
 * why the pod is not Ready.
 */
export function isLive(pod: Pod, world: World): boolean {
  return pod.spec.nodeName !== undefined && !isTerminating(pod) && !isDone(pod) && !nodeLost(pod, world);
}

export interface Waiting {
  readonly view: ContainerView;
  readonly status: ContainerStatus;
  readonly reason: string;
  readonly message: string;
}

/** The first container of a live pod that is waiting with one of these reasons. */
export function waitingFor(pod: Pod, world: World, reasons: readonly string[]): Waiting | null {
  if (!isLive(pod, world)) return null;
  for (const view of containersOf(pod)) {
    const waiting = view.status?.state?.waiting;
    if (view.status !== undefined && waiting?.reason !== undefined && reasons.includes(waiting.reason))
      return { view, status: view.status, reason: waiting.reason, message: waiting.message ?? '' };
  }
  return null;
}

/** The scheduler's latest message about an unscheduled pod; null if the pod has a node or there is no message. */
export function unscheduled(pod: Pod): { readonly message: string; readonly parsed: SchedulingMessage | null } | null {
  if (pod.spec.nodeName !== undefined || isTerminating(pod) || isDone(pod)) return null;
  const condition = conditionOf(pod, 'PodScheduled');
  if (condition?.status !== 'False' || condition.reason === 'SchedulingGated') return null;
  const message = condition.message ?? '';
  return { message, parsed: parseSchedulingMessage(message) };
}

type Refused = {
  /** The number of nodes rejected for these reasons. */
  readonly count: number;
  readonly nodes: number;
  readonly reasons: readonly string[];
};

/** How many nodes the scheduler rejected for matching reasons; null if none. */
export function refusedBy(pod: Pod, pattern: RegExp): Refused | null {
  const parsed = unscheduled(pod)?.parsed;
  if (parsed == null) return null;
  const hits = parsed.reasons.filter(({ reason }) => pattern.test(reason));
  if (hits.length === 0) return null;
  // Cap the sum at the number of nodes, because the scheduler counts a node once for each resource that the node lacks.
  const count = Math.min(
    parsed.nodes,
    hits.reduce((sum, { count: n }) => sum + n, 0),
  );
  return { count, nodes: parsed.nodes, reasons: hits.map(({ reason }) => reason) };
}

/** Formats a node count, as in `the only node`, `all 3 nodes` or `2 of 3 nodes`. */
export function nodesText({ count, nodes }: Pick<Refused, 'count' | 'nodes'>): string {
  if (nodes === 1) return 'the only node';
  return count === nodes ? `all ${nodes} nodes` : `${count} of ${nodes} nodes`;
}

/** The finalizer on a Job's pods. The Job controller removes it as soon as it has counted the pod as finished. */
const JOB_TRACKING = 'batch.kubernetes.io/job-tracking';

/** The pod was deleted, and is waiting for finalizers rather than for its node. */
export function isHeldByFinalizers(pod: Pod, world: World): boolean {
  const finalizers = (pod.metadata.finalizers ?? []).filter((name) => name !== JOB_TRACKING || isDone(pod));
  return isTerminating(pod) && finalizers.length > 0 && (isDone(pod) || !nodeLost(pod, world));
}
