import type { Pod } from '../framework/objects.ts';
import { type Claims, decideClaims } from '../framework/ownership.ts';
import { selects } from '../framework/selector.ts';
import { memberOf } from './names.ts';
import type { StatefulSet } from './types.ts';

/**
 * Decides which pods the set keeps, adopts or releases. A pod belongs to the set if it matches the selector and is
 * named `<set>-<ordinal>` (upstream: getPodsForStatefulSet).
 */
export function decideMembership(set: StatefulSet, candidates: readonly Pod[]): Claims<Pod> {
  return decideClaims(
    set,
    candidates,
    (pod) =>
      memberOf(pod.metadata.name ?? '').parent === set.metadata.name && selects(set.spec.selector, pod.metadata.labels),
  );
}
