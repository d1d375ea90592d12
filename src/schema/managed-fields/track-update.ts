import type { ManagedFieldsEntry } from '../object.ts';
import type { StructInfo } from '../types.ts';
import { type Comparison, compareObjects } from './compare.ts';
import { zeroOf } from './elements.ts';
import {
  capped,
  type Entries,
  entryOf,
  fieldsOf,
  inOrder,
  isReset,
  isUpdateBy,
  NO_ENTRIES,
  requestedEntries,
  withFields,
} from './entries.ts';
import { difference, type FieldSet, isEmpty, recursiveDifference, setOfPaths, union } from './field-set.ts';

/**
 * The field paths that a write never takes ownership of in managedFields. They depend on the endpoint. For example, a
 * write to the main resource must not own `status`, so its reset paths are `[['status']]`.
 */
export type ResetPaths = readonly (readonly string[])[];

interface ManagedObject {
  readonly metadata: { readonly managedFields?: Entries | undefined };
}

interface UpdateTracking {
  readonly struct: StructInfo;
  /** The live object; null for a create. */
  readonly before: ManagedObject | null;
  /** The new object, after defaulting and before admission. Its managedFields are those of the request. */
  readonly after: ManagedObject;
  readonly manager: string;
  /** The apiVersion of the request, such as `apps/v1`. */
  readonly apiVersion: string;
  /** The subresource of the request, or '' for the main resource. */
  readonly subresource: string;
  /** The current time in RFC 3339 format, in whole seconds. */
  readonly now: string;
  readonly reset: ResetPaths;
  /**
   * The managedFields of the request before decoding. A client clears managedFields by sending an empty list. Decoding
   * drops empty lists, so such a request cannot be recognized from `after`.
   */
  readonly requested?: unknown;
}

const resetSets = new WeakMap<ResetPaths, FieldSet>();

/** Converts reset paths to a field set, cached by the identity of the list. */
export function resetSet(paths: ResetPaths): FieldSet {
  const hit = resetSets.get(paths);
  if (hit !== undefined) return hit;
  const set = setOfPaths(paths);
  resetSets.set(paths, set);
  return set;
}

const record = (object: ManagedObject): Readonly<Record<string, unknown>> =>
  object as unknown as Readonly<Record<string, unknown>>;

/** Compares the live and the new object, excluding the paths in `reset`, which this write cannot claim. */
export function ownableChanges(
  struct: StructInfo,
  before: ManagedObject | null,
  after: ManagedObject,
  reset: ResetPaths,
): Comparison {
  const left = before === null ? zeroOf(struct) : record(before);
  const topLevel = new Set(reset.filter((path) => path.length === 1).map((path) => path[0]!));
  const { changed, removed } = compareObjects(struct, left, record(after), topLevel);
  if (topLevel.size === reset.length) return { changed, removed };
  const ignored = resetSet(reset);
  const ownable = (set: FieldSet | null): FieldSet | null => {
    const rest = set === null ? null : recursiveDifference(set, ignored);
    return rest === null || isEmpty(rest) ? null : rest;
  };
  return { changed: ownable(changed), removed: ownable(removed) };
}

/** Returns the entry without the paths that a write changed or removed, or null if no paths remain. */
export function released(entry: ManagedFieldsEntry, { changed, removed }: Comparison): ManagedFieldsEntry | null {
  let set = fieldsOf(entry);
  if (changed !== null) set = difference(set, changed);
  if (removed !== null) set = difference(set, removed);
  return isEmpty(set) ? null : withFields(entry, set);
}

function startingEntries(tracking: UpdateTracking): Entries {
  const live = tracking.before?.metadata.managedFields ?? NO_ENTRIES;
  if (tracking.subresource !== '') return live;
  const { managedFields } = tracking.after.metadata;
  if (isReset(tracking.requested) || isReset(managedFields)) return NO_ENTRIES;
  return requestedEntries(managedFields, live) ?? live;
}

/**
 * Drops managedFields entries that the request adds for a different API group. Their field paths would be meaningless
 * for this object.
 */
function withoutForeign(entries: Entries, { before, apiVersion }: UpdateTracking): Entries {
  const live = before?.metadata.managedFields ?? NO_ENTRIES;
  if (entries === live) return live;
  const groupOf = (version = ''): string => version.slice(0, version.indexOf('/') + 1);
  const known = new Set(live.map((entry) => entry.apiVersion));
  return entries.filter((entry) => known.has(entry.apiVersion) || groupOf(entry.apiVersion) === groupOf(apiVersion));
}

/** Removes the changed and removed paths from all entries, and adds the changed paths to the manager's Update entry. */
export function booked(
  entries: Entries,
  changes: Comparison,
  owner: Pick<UpdateTracking, 'manager' | 'apiVersion' | 'subresource' | 'now'>,
): Entries {
  const manager = owner.manager === '' ? 'unknown' : owner.manager;
  const out: ManagedFieldsEntry[] = [];
  let found = false;
  for (const entry of entries) {
    if (changes.changed !== null && isUpdateBy(entry, manager, owner.apiVersion, owner.subresource)) {
      found = true;
      // This entry belongs to the manager that made the write. Subtract only the removed paths, because the entry gains
      // the changed paths below.
      const rest = changes.removed === null ? entry : released(entry, { changed: null, removed: changes.removed });
      const set = rest === null ? changes.changed : union(fieldsOf(rest), changes.changed);
      out.push(entryOf(entry, owner.now, set));
      continue;
    }
    const rest = released(entry, changes);
    if (rest !== null) out.push(rest);
  }
  if (!found && changes.changed !== null) {
    const { apiVersion, subresource } = owner;
    out.push(entryOf({ manager, operation: 'Update', apiVersion, subresource }, owner.now, changes.changed));
  }
  return out;
}

/**
 * Computes managedFields after a create, update or patch (KEP-555):
 * - Added and changed paths go to the writing manager's Update entry, and are removed from all other entries.
 * - Paths that were removed from the object are removed from every entry.
 * - An existing object that has no managedFields does not get any.
 *
 * Unaffected entries are returned as the same objects. Subtrees that `before` and `after` share by reference are
 * skipped without a deep comparison.
 */
export function trackUpdate(tracking: UpdateTracking): Entries {
  const requested = startingEntries(tracking);
  if (requested.length === 0 && tracking.before !== null) return NO_ENTRIES;
  const start = withoutForeign(requested, tracking);
  const changes = ownableChanges(tracking.struct, tracking.before, tracking.after, tracking.reset);
  if (changes.changed === null && changes.removed === null) return inOrder(start);
  return inOrder(capped(booked(start, changes, tracking)));
}
