import type { JsonRecord } from '../base/json.ts';
import type { FeatureGates } from './kind.ts';

/** Fields that are stored only while a feature gate is on. A path is dotted, with `*` for the items of a list or the values of a map. */
export interface GatedFields {
  readonly gate: string;
  readonly paths: readonly (readonly string[])[];
  /** Also drop the parent of a dropped field if it becomes empty. */
  readonly dropsEmptyParent?: boolean;
}

export const gated = (gate: string, ...paths: readonly string[]): GatedFields => ({
  gate,
  paths: paths.map((path) => path.split('.')),
});

/** Returns whether any field in `value` matches the path. If `drop` is set, the matching fields are also removed. */
function visit(value: unknown, path: readonly string[], depth: number, drop: false | 'field' | 'parent'): boolean {
  if (value === undefined || value === null) return false;
  const key = path[depth]!;
  let found = false;
  if (key === '*') {
    for (const item of Object.values(value)) found = visit(item, path, depth + 1, drop) || found;
    return found;
  }
  const holder = value as JsonRecord;
  if (depth < path.length - 1) {
    found = visit(holder[key], path, depth + 1, drop);
    if (found && drop === 'parent' && depth === path.length - 2 && Object.keys(holder[key]!).length === 0)
      delete holder[key];
    return found;
  }
  found = holder[key] !== undefined;
  if (found && drop) delete holder[key];
  return found;
}

/**
 * Removes the fields that belong to disabled feature gates. A gate's fields are kept if the stored object already sets
 * any of them.
 */
export function dropGatedFields(
  fields: readonly GatedFields[],
  gates: FeatureGates,
  draft: object,
  old: object | null,
): void {
  for (const { gate, paths, dropsEmptyParent } of fields) {
    if (gates[gate] === true || !paths.some((path) => visit(draft, path, 0, false))) continue;
    if (paths.some((path) => visit(old, path, 0, false))) continue;
    for (const path of paths) visit(draft, path, 0, dropsEmptyParent ? 'parent' : 'field');
  }
}
