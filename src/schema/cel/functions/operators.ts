import { CelError, noOverload } from '../errors.ts';
import {
  compareValues,
  Duration,
  KeyedList,
  type LiteralMap,
  MapValue,
  Optional,
  sameValue,
  Timestamp,
  typeOfValue,
  Uint,
} from '../values.ts';
import { declareGlobals, type Functions, type Run } from './declare.ts';

const int = (value: bigint): bigint => {
  if (BigInt.asIntN(64, value) !== value) throw new CelError('integer overflow');
  return value;
};
const uint = (value: bigint): Uint => {
  if (BigInt.asUintN(64, value) !== value) throw new CelError('unsigned integer overflow');
  return new Uint(value);
};

/** Applies `whole` to two ints or two uints, or `real` to two doubles. Returns null for any other operands. */
function arithmetic(
  a: unknown,
  b: unknown,
  whole: (a: bigint, b: bigint) => bigint,
  real: ((a: number, b: number) => number) | null,
): unknown {
  if (typeof a === 'bigint' && typeof b === 'bigint') return int(whole(a, b));
  if (typeof a === 'number' && typeof b === 'number' && real !== null) return real(a, b);
  return a instanceof Uint && b instanceof Uint ? uint(whole(a.value, b.value)) : null;
}

function add(a: unknown, b: unknown): unknown {
  if (typeof a === 'string' && typeof b === 'string') return a + b;
  if (Array.isArray(a) && Array.isArray(b)) return a instanceof KeyedList ? a.merge(b) : [...a, ...b];
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.concat([a, b]);
  if (a instanceof Duration && b instanceof Duration) return new Duration(a.nanos + b.nanos);
  if (a instanceof Timestamp && b instanceof Duration) return new Timestamp(a.nanos + b.nanos, a.offset);
  if (a instanceof Duration && b instanceof Timestamp) return new Timestamp(a.nanos + b.nanos);
  return sumOf(a, b) ?? fail();
}

const sumOf = (a: unknown, b: unknown): unknown =>
  arithmetic(
    a,
    b,
    (x, y) => x + y,
    (x, y) => x + y,
  );

const fail = (): never => {
  throw noOverload();
};

function subtract(a: unknown, b: unknown): unknown {
  if (a instanceof Timestamp && b instanceof Timestamp) return new Duration(a.nanos - b.nanos);
  if (a instanceof Timestamp && b instanceof Duration) return new Timestamp(a.nanos - b.nanos, a.offset);
  if (a instanceof Duration && b instanceof Duration) return new Duration(a.nanos - b.nanos);
  const result = arithmetic(
    a,
    b,
    (x, y) => x - y,
    (x, y) => x - y,
  );
  return result ?? fail();
}

const multiply = (a: unknown, b: unknown): unknown =>
  arithmetic(
    a,
    b,
    (x, y) => x * y,
    (x, y) => x * y,
  ) ?? fail();

const nonZero = (value: bigint, what: string): bigint => {
  if (value === 0n) throw new CelError(`${what} by zero`);
  return value;
};
const divide = (a: unknown, b: unknown): unknown =>
  arithmetic(
    a,
    b,
    (x, y) => x / nonZero(y, 'division'),
    (x, y) => x / y,
  ) ?? fail();
const modulo = (a: unknown, b: unknown): unknown =>
  arithmetic(a, b, (x, y) => x % nonZero(y, 'modulus'), null) ?? fail();

function negate(value: unknown): unknown {
  if (typeof value === 'bigint') return int(-value);
  return typeof value === 'number' ? -value : fail();
}

/** Formats a key for an error message. */
const shownKey = (key: unknown): string => (key instanceof Uint ? String(key.value) : String(key));

/** Converts an index of any numeric type to a list position; -1 if it is out of range. */
function position(list: readonly unknown[], index: unknown): number {
  const place = index instanceof Uint ? Number(index.value) : typeof index === 'bigint' ? Number(index) : index;
  if (typeof place !== 'number' || !Number.isInteger(place)) {
    throw new CelError(`unsupported index type '${typeOfValue(index).name}' in list`);
  }
  return place >= 0 && place < list.length ? place : -1;
}

/** The element at a key or index; undefined if there is none. */
export function memberOf(container: unknown, key: unknown): unknown {
  if (Array.isArray(container)) return container[position(container, key)];
  return container instanceof MapValue ? container.get(key) : fail();
}

export function index(container: unknown, key: unknown): unknown {
  if (container instanceof Optional) return optionalIndex(container, key);
  const found = memberOf(container, key);
  if (found !== undefined) return found;
  throw new CelError(
    Array.isArray(container) ? `index out of bounds: ${shownKey(key)}` : `no such key: ${shownKey(key)}`,
  );
}

export function optionalIndex(container: unknown, key: unknown): Optional {
  const inner = container instanceof Optional ? container.value : container;
  const found = inner === undefined ? undefined : memberOf(inner, key);
  return found === undefined ? Optional.NONE : new Optional(found);
}

function contains(item: unknown, container: unknown): boolean {
  if (Array.isArray(container)) return container.some((one) => sameValue(one, item));
  return container instanceof MapValue ? container.get(item) !== undefined : fail();
}

function insert(into: LiteralMap, key: unknown, value?: unknown): LiteralMap {
  const entries =
    value === undefined ? [...(key as MapValue).keys()].map((k) => [k, (key as MapValue).get(k)]) : [[key, value]];
  for (const [name, item] of entries) {
    if (into.get(name) !== undefined) throw new CelError(`insert failed: key ${shownKey(name)} already exists`);
    into.set(name, item);
  }
  return into;
}

const NUMBERS = ['int', 'uint', 'double'];
const ORDERED = ['bool', 'string', 'bytes', 'timestamp', 'duration'];

function comparisons(sign: string, test: (order: number) => boolean): Record<string, Run> {
  const run = (a: unknown, b: unknown): boolean => test(compareValues(a, b));
  const pairs = [...NUMBERS.flatMap((a) => NUMBERS.map((b) => `${a}, ${b}`)), ...ORDERED.map((a) => `${a}, ${a}`)];
  return Object.fromEntries(pairs.map((pair) => [`_${sign}_(${pair}) bool`, run]));
}

const forms = (run: Run, ...texts: readonly string[]): Record<string, Run> =>
  Object.fromEntries(texts.map((text) => [text, run]));

/**
 * Declares the CEL operators. `&&`, `||` and `?:` are declared only for the type checker. They must short-circuit, so
 * ../run.ts evaluates them directly and never calls their `fail` placeholder.
 */
export function declareOperators(into: Functions): void {
  declareGlobals(into, {
    '_?_:_(bool, A, A) A': fail,
    '_&&_(bool, bool) bool': fail,
    '_||_(bool, bool) bool': fail,
    '@not_strictly_false(bool) bool': fail,
    '!_(bool) bool': (value: unknown) => (typeof value === 'boolean' ? !value : fail()),
    '_==_(A, A) bool': sameValue,
    '_!=_(A, A) bool': (a: unknown, b: unknown) => !sameValue(a, b),
    ...comparisons('<', (order) => order < 0),
    ...comparisons('<=', (order) => order <= 0),
    ...comparisons('>', (order) => order > 0),
    ...comparisons('>=', (order) => order >= 0),
    ...forms(
      add,
      '_+_(bytes, bytes) bytes',
      '_+_(double, double) double',
      '_+_(duration, duration) duration',
      '_+_(duration, timestamp) timestamp',
      '_+_(timestamp, duration) timestamp',
      '_+_(int, int) int',
      '_+_(list(A), list(A)) list(A)',
      '_+_(string, string) string',
      '_+_(uint, uint) uint',
    ),
    ...forms(
      subtract,
      '_-_(double, double) double',
      '_-_(duration, duration) duration',
      '_-_(int, int) int',
      '_-_(timestamp, duration) timestamp',
      '_-_(timestamp, timestamp) duration',
      '_-_(uint, uint) uint',
    ),
    ...forms(multiply, '_*_(double, double) double', '_*_(int, int) int', '_*_(uint, uint) uint'),
    ...forms(divide, '_/_(double, double) double', '_/_(int, int) int', '_/_(uint, uint) uint'),
    ...forms(modulo, '_%_(int, int) int', '_%_(uint, uint) uint'),
    ...forms(negate, '-_(double) double', '-_(int) int'),
    ...forms(
      index,
      '_[_](list(A), int) A',
      '_[_](map(A, B), A) B',
      '_[_](optional(list(A)), int) optional(A)',
      '_[_](optional(map(A, B)), A) optional(B)',
    ),
    ...forms(
      optionalIndex,
      '_[?_](list(A), int) optional(A)',
      '_[?_](optional(list(A)), int) optional(A)',
      '_[?_](map(A, B), A) optional(B)',
      '_[?_](optional(map(A, B)), A) optional(B)',
    ),
    ...forms(contains, '@in(A, list(A)) bool', '@in(A, map(A, B)) bool'),
    ...forms(
      insert as Run,
      'cel.@mapInsert(map(A, B), A, B) map(A, B)',
      'cel.@mapInsert(map(A, B), map(A, B)) map(A, B)',
    ),
  });
}
