import type { KubeObject } from '../../schema/object.ts';

const PERCENT = /^(\d+)%$/;

/** Resolves a count or a percentage of `of`, rounding up. */
function resolved(value: number | string, of: number): number {
  const percent = typeof value === 'string' ? PERCENT.exec(value) : null;
  return percent === null ? Number(value) : Math.ceil((Number(percent[1]) * of) / 100);
}

/**
 * Computes a PodDisruptionBudget's expectedPods and desiredHealthy, as pkg/controller/disruption does. With an integer
 * `minAvailable`, expectedPods is `pods`, the number of selected pods. Otherwise it is `scale`, the total replicas of
 * the sets that own those pods.
 */
export function wantedOf(
  { spec: { minAvailable, maxUnavailable } }: KubeObject,
  pods: number,
  scale: number,
): { readonly expected: number; readonly desired: number } {
  const expected = typeof minAvailable === 'number' ? pods : scale;
  const desired =
    minAvailable !== undefined
      ? resolved(minAvailable, expected)
      : Math.max(0, expected - resolved(maxUnavailable ?? 1, expected));
  return { expected, desired };
}
