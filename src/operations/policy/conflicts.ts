import { type DataPolicy, policyFor, setsOf } from '../base/data-policy.ts';
import type { Reason } from '../base/reason.ts';
import { profileFor } from '../members/index.ts';
import { progress } from './reasons.ts';
import { governedSets } from './sets.ts';
import type { ObjectSnapshot } from './snapshot.ts';

/** Why a policy cannot manage all the StatefulSets that it lists, because another policy applies to one of them. */
export function whyContested(policy: DataPolicy, all: readonly DataPolicy[]): Reason | undefined {
  for (const name of setsOf(policy)) {
    const owner = policyFor(policy.metadata.namespace ?? '', name, all)?.metadata.name ?? policy.metadata.name;
    if (owner !== policy.metadata.name) return progress.StatefulSetHasPolicy({ name, policy: owner ?? '' });
  }
  return undefined;
}

/** Why a policy's StatefulSets cannot be managed together: they must belong to one database. */
export function whyMixed(snapshot: ObjectSnapshot): Reason | undefined {
  const { profiles = [], spec } = snapshot;
  const sets = governedSets(snapshot);
  if (sets.length < 2) return undefined;
  const used = new Set(sets.map(({ set }) => profileFor(set, profiles, spec.connection.container)?.name ?? 'none'));
  return used.size > 1 ? progress.ProfilesDiffer({ profiles: [...used].sort() }) : undefined;
}
