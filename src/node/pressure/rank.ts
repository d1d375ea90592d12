import type { KubeObject } from '../../schema/object.ts';
import { amountText, type Shortage } from './thresholds.ts';

/** How much one container uses and requests of the resource that the node is short of, such as memory. */
export interface ContainerUsage {
  readonly name: string;
  readonly used: number;
  readonly request: number;
}

export interface Candidate {
  readonly pod: KubeObject;
  readonly containers: readonly ContainerUsage[];
  /** The usage of the whole pod, including its volumes. */
  readonly used: number;
  readonly request: number;
}

const CRITICAL_PRIORITY = 2_000_000_000;

export function isCritical(pod: KubeObject): boolean {
  return (pod.spec.priority ?? 0) >= CRITICAL_PRIORITY;
}

/**
 * Picks the pod to evict (pkg/kubelet/eviction). Prefers pods that use more than they request, then pods with a lower
 * priority, then the pod that is furthest above its request. Returns null if all pods are critical.
 */
export function victimOf(candidates: readonly Candidate[]): Candidate | null {
  const order = (a: Candidate, b: Candidate): number =>
    Number(b.used > b.request) - Number(a.used > a.request) ||
    (a.pod.spec.priority ?? 0) - (b.pod.spec.priority ?? 0) ||
    b.used - b.request - (a.used - a.request);
  return candidates.filter(({ pod }) => !isCritical(pod)).sort(order)[0] ?? null;
}

/** Builds the message for an evicted pod. The text matches the kubelet's exactly, including the trailing space. */
export function evictionMessage(shortage: Shortage, victim: Candidate): string {
  const { resource, threshold, available } = shortage;
  const text = (amount: number): string => amountText(resource, amount);
  const head = `The node was low on resource: ${resource}. Threshold quantity: ${text(threshold)}, available: ${text(available)}. `;
  const larger = victim.containers
    .filter(({ used, request }) => used > request)
    .map(
      ({ name, used, request }) =>
        `Container ${name} was using ${text(used)}, request is ${text(request)}, has larger consumption of ${resource}. `,
    );
  return head + larger.join('');
}
