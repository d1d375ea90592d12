import type { KubeObject, OwnerReference } from '../../schema/object.ts';
import { FOREGROUND, hasFinalizer, ORPHAN } from './graph.ts';

/**
 * The state of an object's owner. A `solid` owner exists, and a `dangling` owner was deleted or replaced. A `waiting`
 * owner is in foreground deletion, so it is waiting for its dependents to be deleted.
 */
export type OwnerState = 'solid' | 'dangling' | 'waiting';

export type Verdict =
  | { readonly kind: 'keep' }
  | { readonly kind: 'strip'; readonly owners: readonly OwnerReference[] }
  | { readonly kind: 'delete'; readonly policy: 'Background' | 'Foreground' | 'Orphan' };

/**
 * Decides what happens to an object, given the states of its owners (pkg/controller/garbagecollector):
 * - If any owner is `solid`, the object is kept, and its references to `dangling` and `waiting` owners are removed.
 * - If it has owners but none is `solid`, the object is deleted. Foreground deletion is used if an owner is `waiting`
 *   and the object has dependents of its own.
 */
export function judge(
  object: KubeObject,
  states: ReadonlyMap<OwnerReference, OwnerState>,
  hasDependents: boolean,
): Verdict {
  const all = [...states.values()];
  if (all.length === 0) return { kind: 'keep' };
  if (all.includes('solid')) {
    const owners = [...states].filter(([, state]) => state === 'solid').map(([owner]) => owner);
    return owners.length === all.length ? { kind: 'keep' } : { kind: 'strip', owners };
  }
  if (all.includes('waiting') && hasDependents) return { kind: 'delete', policy: 'Foreground' };
  if (hasFinalizer(object, ORPHAN)) return { kind: 'delete', policy: 'Orphan' };
  return { kind: 'delete', policy: hasFinalizer(object, FOREGROUND) ? 'Foreground' : 'Background' };
}
