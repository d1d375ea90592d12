import type { JsonRecord } from '../../base/json.ts';
import type { StructInfo } from '../types.ts';
import { difference, type FieldSet, intersection, union } from './field-set.ts';
import { fieldSetOf } from './field-set-of.ts';
import { removePaths, withNamedFields } from './remove.ts';

/**
 * Removes the fields, list items and map keys that the manager applied last time but now omits, unless another manager
 * owns them (KEP-555).
 *
 * @param last the paths that the manager applied last time
 * @param owned the paths that all managers own now, including the applied configuration
 */
export function prune(struct: StructInfo, merged: JsonRecord, last: FieldSet, owned: FieldSet): JsonRecord {
  const members = (set: FieldSet): FieldSet => withNamedFields(struct, set);
  const lastMembers = members(last);
  const present = members(fieldSetOf(struct, merged));
  const afterLast = members(fieldSetOf(struct, removePaths(struct, merged, lastMembers)));
  // `afterLast` is what would remain if everything applied last time were removed. Add back the paths that some manager
  // still owns.
  const keep = union(afterLast, members(owned));
  const withOwned = removePaths(struct, merged, difference(present, keep));
  // `withOwned` is only a trial removal, and may have lost paths that this manager never applied. Limit the real
  // removal to the paths that it applied last time.
  const remaining = members(fieldSetOf(struct, withOwned));
  return removePaths(struct, merged, intersection(difference(present, remaining), lastMembers));
}
