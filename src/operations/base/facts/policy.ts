import type { DataPolicy } from '../data-policy.ts';
import type { StatefulSet } from '../observed.ts';
import type { World } from '../world.ts';

/** The DataPolicy that manages the StatefulSet. */
export function policyOf({ metadata }: StatefulSet, { observed }: World): DataPolicy | undefined {
  return observed.policies?.find(
    (policy) => policy.metadata.name === metadata.name && policy.metadata.namespace === metadata.namespace,
  );
}
