import { type DataPolicy, policyFor } from '../data-policy.ts';
import type { StatefulSet } from '../observed.ts';
import type { World } from '../world.ts';

/** The DataPolicy that manages the StatefulSet. */
export function policyOf({ metadata }: StatefulSet, { observed }: World): DataPolicy | undefined {
  return policyFor(metadata.namespace ?? '', metadata.name ?? '', observed.policies ?? []);
}
