import { CelError } from '../errors.ts';
import { compareValues, Duration, Optional, sameValue, typeOfValue, Uint } from '../values.ts';
import { declareGlobals, declareMembers, type Functions, type Run } from './declare.ts';
import { index } from './operators.ts';

type List = readonly unknown[];

const ORDERED = ['int', 'uint', 'double', 'bool', 'duration', 'timestamp', 'string', 'bytes'];
const ZEROS: Readonly<Record<string, unknown>> = { int: 0n, uint: new Uint(0n), double: 0, duration: new Duration(0n) };

function best(name: string, better: (order: number) => boolean): Run {
  return (items: List) => {
    if (items.length === 0) throw new CelError(`${name} called on empty list`);
    return items.reduce((found, item) => (better(compareValues(item, found)) ? item : found));
  };
}

const isSorted = (items: List): boolean => items.every((item, i) => i === 0 || compareValues(items[i - 1], item) <= 0);

function slice(items: List, start: bigint, end: bigint): unknown[] {
  const what = `cannot slice(${start}, ${end})`;
  if (start < 0n || end < 0n) throw new CelError(`${what}, negative indexes not supported`);
  if (start > end) throw new CelError(`${what}, start index must be less than or equal to end index`);
  if (end > items.length) throw new CelError(`${what}, list is length ${items.length}`);
  return items.slice(Number(start), Number(end));
}

function flatten(items: List, depth = 1n): unknown[] {
  if (depth < 0n) throw new CelError('level must be non-negative');
  return items.flatMap((item) => (Array.isArray(item) && depth > 0n ? flatten(item, depth - 1n) : [item]));
}

function sortBy(items: List, keys: List): unknown[] {
  const kind = typeOfValue(keys[0]).name;
  if (keys.some((key) => typeOfValue(key).name !== kind)) throw new CelError('list elements must have the same type');
  const order = Array.from(keys, (_key, i) => i).sort((a, b) => compareValues(keys[a], keys[b]));
  return order.map((i) => items[i]);
}

const distinct = (items: List): unknown[] => {
  const out: unknown[] = [];
  for (const item of items) if (!out.some((one) => sameValue(one, item))) out.push(item);
  return out;
};

/**
 * The maximum length of a list that `lists.range` returns. Upstream has no such maximum and relies on the CEL cost
 * limit.
 */
const MAX_RANGE = 1_000_000n;

function range(count: bigint): bigint[] {
  if (count > MAX_RANGE) throw new CelError('operation cancelled: actual cost limit exceeded');
  return Array.from({ length: Math.max(0, Number(count)) }, (_, i) => BigInt(i));
}

const contains = (items: List, part: List): boolean =>
  part.every((item) => items.some((other) => sameValue(other, item)));

const each = (
  types: readonly string[],
  text: (type: string) => string,
  run: (type: string) => Run,
): Record<string, Run> => Object.fromEntries(types.map((type) => [text(type), run(type)]));

export function declareLists(into: Functions): void {
  const add = into.get('_+_')![0]!.run as (a: unknown, b: unknown) => unknown;
  declareMembers(into, {
    ...each(
      ORDERED,
      (type) => `list(${type}).isSorted() bool`,
      () => isSorted,
    ),
    ...each(
      Object.keys(ZEROS),
      (type) => `list(${type}).sum() ${type}`,
      (type) => (items: List) => items.reduce(add, ZEROS[type]),
    ),
    ...each(
      ORDERED,
      (type) => `list(${type}).max() ${type}`,
      () => best('max', (order) => order > 0),
    ),
    ...each(
      ORDERED,
      (type) => `list(${type}).min() ${type}`,
      () => best('min', (order) => order < 0),
    ),
    ...each(
      ORDERED,
      (type) => `list(${type}).sort() list(${type})`,
      () => (items: List) => sortBy(items, items),
    ),
    ...each(
      ORDERED,
      (type) => `list(A).@sortByAssociatedKeys(list(${type})) list(A)`,
      () => sortBy,
    ),
    'list(A).indexOf(A) int': (items: List, item: unknown) => BigInt(items.findIndex((one) => sameValue(one, item))),
    'list(A).lastIndexOf(A) int': (items: List, item: unknown) =>
      BigInt(items.findLastIndex((one) => sameValue(one, item))),
    'list(A).slice(int, int) list(A)': slice,
    'list(list(A)).flatten() list(A)': flatten,
    'list(dyn).flatten(int) list(dyn)': flatten,
    'list(A).reverse() list(A)': (items: List) => Array.from(items).reverse(),
    'list(A).distinct() list(A)': distinct,
    'list(A).first() optional(A)': (items: List) => (items.length === 0 ? Optional.NONE : new Optional(items[0])),
    'list(A).last() optional(A)': (items: List) =>
      items.length === 0 ? Optional.NONE : new Optional(index(items, BigInt(items.length - 1))),
  });
  declareGlobals(into, {
    'lists.range(int) list(int)': range,
    'sets.contains(list(A), list(A)) bool': contains,
    'sets.equivalent(list(A), list(A)) bool': (a: List, b: List) => contains(a, b) && contains(b, a),
    'sets.intersects(list(A), list(A)) bool': (a: List, b: List) => a.some((item) => contains(b, [item])),
  });
}
