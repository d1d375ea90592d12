import { clone, deepEqual, isRecord } from '../../../src/base/json.ts';
import type { Json } from './connection.ts';
import { child, type Shape } from './shapes.ts';

export type Path = readonly (string | number)[];

/** Sets the value at a path, or removes it when there is no value. */
export interface Edit {
  readonly path: Path;
  readonly value?: unknown;
}

export const valueAt = (document: Json, path: Path): Json => path.reduce((inner, key) => inner?.[key], document);

function edited(document: Json, [key, ...rest]: Path, value: unknown): Json {
  if (key === undefined) return clone(value);
  if (value === undefined && document?.[key] === undefined) return document;
  if (typeof key === 'number') {
    const items: Json[] = Array.isArray(document) ? [...document] : [];
    const item = edited(items[key], rest, value);
    items.splice(key, 1, ...(item === undefined ? [] : [item]));
    return items;
  }
  const fields = isRecord(document) ? { ...document } : {};
  fields[key] = edited(fields[key], rest, value);
  if (fields[key] === undefined) delete fields[key];
  return fields;
}

/** A copy with the edits made. Missing parents are created. */
export const applyEdits = (document: Json, edits: readonly Edit[]): Json =>
  edits.reduce((current, { path, value }) => edited(current, path, value), document);

const pointer = (path: Path): string =>
  path.map((key) => `/${String(key).replaceAll('~', '~0').replaceAll('/', '~1')}`).join('');

/** The edits as an RFC 6902 patch. */
export function jsonPatch(live: Json, edits: readonly Edit[]): object[] {
  return edits.map(({ path, value }) => {
    if (value === undefined) return { op: 'remove', path: pointer(path) };
    return { op: valueAt(live, path) === undefined ? 'add' : 'replace', path: pointer(path), value };
  });
}

function keyedListPatch(before: Json[], after: Json[], item: Shape, key: string): Json[] {
  const find = (list: Json[], wanted: Json): Json => list.find((each) => each?.[key] === wanted?.[key]);
  const changed = after
    .filter((each) => !deepEqual(each, find(before, each)))
    .map((each) => (isRecord(each) ? { [key]: each[key], ...mergePatch(find(before, each), each, item) } : each));
  const removed = before.filter((each) => find(after, each) === undefined);
  return [...changed, ...removed.map((each) => ({ [key]: each?.[key], $patch: 'delete' }))];
}

/** The RFC 7386 patch from one document to another; with a shape, the strategic merge patch. */
export function mergePatch(before: Json, after: Json, shape?: Shape): Json {
  if (shape?.type === 'list' && shape.mergeKey !== undefined && Array.isArray(before) && Array.isArray(after)) {
    return keyedListPatch(before, after, shape.item, shape.mergeKey);
  }
  if (!isRecord(before) || !isRecord(after)) return after;
  const patch: Json = {};
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    if (after[key] === undefined) patch[key] = null;
    else if (!deepEqual(before[key], after[key])) patch[key] = mergePatch(before[key], after[key], child(shape, key));
  }
  return patch;
}
