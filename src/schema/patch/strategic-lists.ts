import { getOwn, isRecord, type JsonRecord } from '../../base/json.ts';
import { goType, goValue } from './go-value.ts';
import { listsOfLists, patchFailure } from './strategic-errors.ts';

type List = readonly unknown[];
type MergeElement = (original: JsonRecord, patch: JsonRecord) => JsonRecord;

const noMergeKey = (value: JsonRecord, key: string): Error =>
  patchFailure(`map: ${goValue(value)} does not contain declared merge key: ${key}`);

/** The Go type that all elements share. Throws for mixed or nested lists. */
function elementType(...lists: readonly List[]): string {
  let type: string | null = null;
  for (const list of lists) {
    for (const element of list) {
      const own = goType(element);
      if (type === null && Array.isArray(element)) throw listsOfLists();
      if (type !== null && type !== own) throw patchFailure(`list element types are not identical: ${goValue(lists)}`);
      type = own;
    }
  }
  if (type === null) throw patchFailure('no elements in any of the given slices');
  return type;
}

/** The identity of an element: the value of its merge key, or the scalar itself. */
function identity(element: unknown, mergeKey: string): unknown {
  if (mergeKey === '') return element;
  if (!isRecord(element)) throw patchFailure(`expected a map[string]interface {}, but received a ${goType(element)}`);
  const key = getOwn(element, mergeKey);
  if (key === undefined) throw noMergeKey(element, mergeKey);
  return key;
}

/** The index of the first occurrence of each key in a list. */
function placesOf(list: List, mergeKey: string): Map<unknown, number> {
  const places = new Map<unknown, number>();
  for (const [i, element] of list.entries()) {
    const key = mergeKey === '' ? element : isRecord(element) ? getOwn(element, mergeKey) : undefined;
    if (!places.has(key)) places.set(key, i);
  }
  return places;
}

/**
 * Sorts a merged list by `order`. Elements that `order` does not mention keep their relative positions from the `live`
 * list, as far as possible.
 */
export function ordered(merged: List, order: List, live: List, mergeKey: string): unknown[] {
  const named: { element: unknown; rank: number; key: unknown }[] = [];
  const others: { element: unknown; key: unknown }[] = [];
  const ranks = placesOf(order, mergeKey);
  const places = placesOf(live, mergeKey);
  for (const element of merged) {
    const key = identity(element, mergeKey);
    const rank = ranks.get(key);
    if (rank !== undefined) named.push({ element, rank, key });
    else others.push({ element, key });
  }
  named.sort((a, b) => a.rank - b.rank);
  const out: unknown[] = [];
  let next = 0;
  for (const { element, key } of others) {
    const place = places.get(key);
    while (next < named.length) {
      const namedPlace = places.get(named[next]!.key);
      if (namedPlace !== undefined && place !== undefined && place < namedPlace) break;
      out.push(named[next++]!.element);
    }
    out.push(element);
  }
  for (; next < named.length; next++) out.push(named[next]!.element);
  return out;
}

const isDirective = (element: unknown): boolean => isRecord(element) && Object.hasOwn(element, '$patch');

/**
 * Checks that the elements of a patch list appear in its `$setElementOrder` list, in the same order. Directive
 * elements, such as deletions, are ignored.
 */
export function checkOrder(patch: List, order: List, mergeKey: string): void {
  if (patch.length === 0 || order.length === 0) return;
  const wanted = mergeKey === '' ? patch : patch.filter((element) => !isDirective(element));
  let at = 0;
  for (const element of order) {
    if (at < wanted.length && identity(wanted[at], mergeKey) === identity(element, mergeKey)) at++;
  }
  if (at < wanted.length) {
    throw patchFailure(
      `The order in patch list:\n${goValue(patch)}\n doesn't match $setElementOrder list:\n${goValue(order)}\n`,
    );
  }
}

interface Prepared {
  readonly original: List;
  /**
   * The patch elements that remain to be merged. Null if the patch contains `$patch: replace`, because its other
   * elements then replace the whole list.
   */
  readonly patch: readonly JsonRecord[] | null;
}

/** Applies the directive elements: `$patch: delete` by key, and `$patch: replace` for the whole list. */
function applyElementDirectives(original: List, patch: readonly JsonRecord[], mergeKey: string): Prepared {
  const gone = new Set<unknown>();
  const plain: JsonRecord[] = [];
  let replace = false;
  for (const element of patch) {
    const directive = getOwn(element, '$patch');
    if (directive === undefined) plain.push(element);
    else if (directive === 'delete') gone.add(identity(element, mergeKey));
    else if (directive === 'replace') replace = true;
    else if (directive === 'merge') throw patchFailure('merging lists cannot yet be specified in the patch');
    else throw patchFailure(`unknown patch type: ${goValue(directive)} in map: ${goValue(element)}`);
  }
  if (replace) return { original: plain, patch: null };
  const kept = original.filter((element) => !isRecord(element) || !gone.has(getOwn(element, mergeKey)));
  return { original: gone.size === 0 ? original : kept, patch: plain };
}

/**
 * Merges a patch into a list whose patch strategy is `merge`. Objects are matched by `mergeKey`. For scalars, the
 * result is the union of both lists, unless `isDeletion` is set, which removes the patch's values instead.
 */
export function mergeLists(
  original: List,
  patch: List,
  mergeKey: string,
  isDeletion: boolean,
  mergeElement: MergeElement,
): unknown[] {
  if (original.length === 0 && patch.length === 0) return [];
  if (elementType(original, patch) !== 'map[string]interface {}') {
    const deleted = new Set(patch);
    if (isDeletion) return original.filter((element) => !deleted.has(element));
    return ordered([...new Set([...original, ...patch])], patch, original, '');
  }
  if (mergeKey === '') throw patchFailure('cannot merge lists without merge key for type struct');
  const prepared = applyElementDirectives(original, patch as readonly JsonRecord[], mergeKey);
  const changes = prepared.patch ?? [];
  const merged = [...prepared.original];
  const places = placesOf(merged, mergeKey);
  for (const element of changes) {
    const key = identity(element, mergeKey);
    const at = places.get(key);
    if (at !== undefined) merged[at] = mergeElement(merged[at] as JsonRecord, element);
    else places.set(key, merged.push(element) - 1);
  }
  return ordered(merged, changes, prepared.original, mergeKey);
}
