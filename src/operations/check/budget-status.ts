import { selects } from '../base/facts/selects.ts';
import type { Pod, PodDisruptionBudget } from '../base/observed.ts';

/**
 * Converts `minAvailable` or `maxUnavailable` to a number of pods. A percentage of `total` is rounded up, as upstream
 * does (pkg/controller/disruption, getExpectedScale).
 */
function amount(value: number | string | undefined, total: number): number {
  if (typeof value === 'string') return Math.ceil((Number.parseInt(value, 10) * total) / 100);
  return value ?? 0;
}

/** The status that the disruption controller would compute with every pod healthy. */
export function budgetStatus(
  { metadata, spec }: PodDisruptionBudget,
  pods: readonly Pod[],
): PodDisruptionBudget['status'] {
  const expected = pods.filter(
    (pod) => pod.metadata.namespace === metadata.namespace && selects(spec.selector, pod.metadata.labels),
  ).length;
  const desired =
    spec.maxUnavailable === undefined
      ? amount(spec.minAvailable, expected)
      : Math.max(0, expected - amount(spec.maxUnavailable, expected));
  return {
    expectedPods: expected,
    currentHealthy: expected,
    desiredHealthy: desired,
    disruptionsAllowed: Math.max(0, expected - desired),
  };
}
