import type { Pod, PodDisruptionBudget } from '../observed.ts';
import type { World } from '../world.ts';
import { isDone, isReady, isTerminating } from './pod-facts.ts';
import { selects } from './selects.ts';

/**
 * Whether a PodDisruptionBudget covers a pod. As in policy/v1, a budget without a selector matches no pod, and an empty
 * selector matches every pod in the namespace.
 */
export function isForPod(budget: PodDisruptionBudget, pod: Pod): boolean {
  return budget.metadata.namespace === pod.metadata.namespace && selects(budget.spec.selector, pod.metadata.labels);
}

export const budgetsOf = (pod: Pod, world: World): readonly PodDisruptionBudget[] =>
  world.observed.budgets.filter((budget) => isForPod(budget, pod));

export const podsOf = (budget: PodDisruptionBudget, world: World): readonly Pod[] =>
  world.observed.pods.filter((pod) => isForPod(budget, pod) && !isDone(pod));

export type Refusal =
  | { readonly kind: 'budget'; readonly budget: PodDisruptionBudget }
  /** The pod matches more than one PodDisruptionBudget, which makes the eviction API return an error. */
  | { readonly kind: 'several'; readonly budgets: readonly PodDisruptionBudget[] };

/** Why the eviction API would refuse a pod now; null if it would allow the eviction. */
export function evictionRefusal(pod: Pod, world: World): Refusal | null {
  if (isDone(pod) || isTerminating(pod) || pod.status.phase === 'Pending') return null;
  const budgets = budgetsOf(pod, world);
  if (budgets.length > 1) return { kind: 'several', budgets };
  const [budget] = budgets;
  if (budget === undefined) return null;
  const { disruptionsAllowed = 0, currentHealthy = 0, desiredHealthy = 0 } = budget.status;
  if (!isReady(pod)) {
    if (budget.spec.unhealthyPodEvictionPolicy === 'AlwaysAllow') return null;
    // An unhealthy pod may be evicted as long as enough others are healthy.
    if (currentHealthy >= desiredHealthy && desiredHealthy > 0) return null;
  }
  return disruptionsAllowed > 0 ? null : { kind: 'budget', budget };
}

export const budgetLimit = ({ spec }: PodDisruptionBudget) =>
  spec.minAvailable === undefined
    ? { field: 'maxUnavailable', value: spec.maxUnavailable }
    : { field: 'minAvailable', value: spec.minAvailable };

/** The condition that the disruption controller sets when it cannot compute a budget. */
export const syncFailure = ({ status }: PodDisruptionBudget) =>
  status.conditions?.find(
    ({ type, status: value, reason }) => type === 'DisruptionAllowed' && value === 'False' && reason === 'SyncFailed',
  );
