import { type DataPolicy, policyFor, setsOf } from '../base/data-policy.ts';
import type { Reason } from '../base/reason.ts';
import { profileFor } from '../members/index.ts';
import { progress } from './reasons.ts';
import { governedSets } from './sets.ts';
import type { ObjectSnapshot } from './snapshot.ts';

/** Returns a reason if a different policy applies to one of the StatefulSets that this policy lists. */
export function whyContested(policy: DataPolicy, all: readonly DataPolicy[]): Reason | undefined {
  for (const name of setsOf(policy)) {
    const owner = policyFor(policy.metadata.namespace ?? '', name, all)?.metadata.name ?? policy.metadata.name;
    if (owner !== policy.metadata.name) return progress.StatefulSetHasPolicy({ name, policy: owner ?? '' });
  }
  return undefined;
}

/** Returns a reason if a policy's StatefulSets use different profiles. The sets must all belong to one database. */
export function whyMixed(snapshot: ObjectSnapshot): Reason | undefined {
  const { profiles = [], spec } = snapshot;
  const sets = governedSets(snapshot);
  if (sets.length < 2) return undefined;
  const used = new Set(sets.map(({ set }) => profileFor(set, profiles, spec.connection.container)?.name ?? 'none'));
  return used.size > 1 ? progress.ProfilesDiffer({ profiles: [...used].sort() }) : undefined;
}
