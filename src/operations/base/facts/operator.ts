import { parseTime } from '../../../base/time.ts';
import type { Lease, Pod } from '../observed.ts';
import type { World } from '../world.ts';
import { isReady, isTerminating } from './pod-facts.ts';

/** The name of the Lease that `perdure operator` holds, in whichever namespace it runs. */
export const OPERATOR_LEASE = 'perdure-operator';

export const OPERATOR_PODS = { labelSelector: 'app.kubernetes.io/name=perdure-operator' };

/** The extra time allowed for a standby replica to take over the Lease, and for clock skew. */
export const TAKEOVER_MS = 20_000;

/** The expired Lease, and the time since it was last renewed. */
type StoppedOperator = { readonly namespace: string; readonly name: string; readonly ageMs: number };

const renewedAt = ({ spec }: Lease): number => parseTime(spec?.renewTime) || 0;

/**
 * Detects a stopped operator by its expired Lease. Returns undefined if no Lease was found, because that proves
 * nothing: the user may lack permission to list Leases, or this may be a Perdure cluster, whose built-in controller
 * uses no Lease.
 */
export function stoppedOperator({ observed, now }: World): StoppedOperator | undefined {
  const [lease] = (observed.operatorLeases ?? []).toSorted((a, b) => renewedAt(b) - renewedAt(a));
  if (lease === undefined || renewedAt(lease) === 0) return undefined;
  const age = now - renewedAt(lease);
  if (age < (lease.spec?.leaseDurationSeconds ?? 0) * 1000 + TAKEOVER_MS) return undefined;
  const { namespace = '', name = '' } = lease.metadata;
  return { namespace, name, ageMs: age };
}

/** The node that runs all of the operator's Ready replicas, if there are several. */
export function sharedNodeOf(replicas: readonly Pod[]): string | undefined {
  const [node, ...others] = replicas
    .filter((pod) => isReady(pod) && !isTerminating(pod))
    .map(({ spec }) => spec.nodeName);
  return others.length > 0 && others.every((each) => each === node) ? node : undefined;
}

export const TO_SERVE = 'Run "perdure protect" on the workload, or see docs/operator.md#namespaces';
