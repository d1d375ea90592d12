import { share } from '../framework/share.ts';
import { type Deployment, isRolling, replicasOf } from './types.ts';

/** How many extra pods, and how many unavailable pods, a rolling update allows. */
export interface Limits {
  readonly maxSurge: number;
  readonly maxUnavailable: number;
}

/**
 * Resolves maxSurge and maxUnavailable to pod counts. A percentage is rounded up for maxSurge and down for
 * maxUnavailable. If both are 0, one pod may be unavailable, because the rollout could not advance otherwise.
 */
export function limitsOf(deployment: Deployment): Limits {
  if (!isRolling(deployment)) return { maxSurge: 0, maxUnavailable: 0 };
  const replicas = replicasOf(deployment);
  const { maxSurge = 0, maxUnavailable = 0 } = deployment.spec.strategy?.rollingUpdate ?? {};
  const surge = share(maxSurge, replicas, 'up');
  const unavailable = share(maxUnavailable, replicas, 'down');
  return {
    maxSurge: surge,
    maxUnavailable: Math.min(replicas, surge === 0 && unavailable === 0 ? 1 : unavailable),
  };
}
