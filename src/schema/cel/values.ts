import { CelError, noOverload } from './errors.ts';
import {
  BOOL,
  BYTES,
  type CelType,
  DOUBLE,
  DURATION,
  DYN,
  INT,
  listOf,
  mapOf,
  NULL,
  optionalOf,
  STRING,
  TIMESTAMP,
  typeOf,
  UINT,
} from './types.ts';

/**
 * The interface of the classes that represent CEL values at run time. Some CEL types need no class and use plain
 * JavaScript values: an int is a bigint, a double is a number, and a list is an array. Strings, bools and null are the
 * same in both languages.
 */
export interface Value {
  readonly celType: CelType;
  equals(other: unknown): boolean;
}

export class Uint implements Value {
  readonly celType = UINT;
  readonly value: bigint;
  constructor(value: bigint) {
    this.value = value;
  }
  equals(other: unknown): boolean {
    return sameValue(this.value, other);
  }
}

/** A duration in nanoseconds. */
export class Duration implements Value {
  readonly celType = DURATION;
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    if (BigInt.asIntN(64, nanos) !== nanos) throw new CelError('duration overflow');
    this.nanos = nanos;
  }
  equals(other: unknown): boolean {
    return other instanceof Duration && other.nanos === this.nanos;
  }
}

const FIRST_SECOND = -62135596800n;
const LAST_SECOND = 253402300799n;

/** A timestamp in nanoseconds since the Unix epoch. */
export class Timestamp implements Value {
  readonly celType = TIMESTAMP;
  readonly nanos: bigint;
  /** The UTC offset of the source timestamp, in minutes. */
  readonly offset: number;
  constructor(nanos: bigint, offset = 0) {
    this.offset = offset;
    const seconds = nanos / 1_000_000_000n;
    if (seconds < FIRST_SECOND || seconds > LAST_SECOND) throw new CelError('timestamp overflow');
    this.nanos = nanos;
  }
  equals(other: unknown): boolean {
    return other instanceof Timestamp && other.nanos === this.nanos;
  }
}

export class Optional implements Value {
  static readonly NONE = new Optional(undefined);
  readonly celType = optionalOf(DYN);
  /** Undefined if the optional is empty. */
  readonly value: unknown;
  constructor(value: unknown) {
    this.value = value;
  }
  get present(): boolean {
    return this.value !== undefined;
  }
  equals(other: unknown): boolean {
    if (!(other instanceof Optional)) return false;
    return this.present && other.present ? sameValue(this.value, other.value) : this.present === other.present;
  }
}

/** A type used as a value: the result of `type(x)`, or a type name such as `int`. */
export class TypeValue implements Value {
  readonly celType = typeOf(DYN);
  readonly name: string;
  constructor(name: string) {
    this.name = name;
  }
  equals(other: unknown): boolean {
    return other instanceof TypeValue && other.name === this.name;
  }
}

/** A CEL map, from either a literal or a JSON object. */
export abstract class MapValue implements Value {
  readonly celType: CelType = mapOf(DYN, DYN);
  abstract readonly size: number;
  /** Returns undefined if the key is absent. */
  abstract get(key: unknown): unknown;
  abstract keys(): Iterable<unknown>;
  equals(other: unknown): boolean {
    if (!(other instanceof MapValue) || other.size !== this.size) return false;
    for (const key of this.keys()) {
      const found = other.get(key);
      if (found === undefined || !sameValue(this.get(key), found)) return false;
    }
    return true;
  }
}

/** Normalizes numeric keys, so that equal int, uint and double values are the same key. */
function keyOf(key: unknown): unknown {
  if (key instanceof Uint) return key.value;
  return typeof key === 'number' && Number.isInteger(key) ? BigInt(key) : key;
}

export class LiteralMap extends MapValue {
  readonly #entries = new Map<unknown, readonly [unknown, unknown]>();
  get size(): number {
    return this.#entries.size;
  }
  get(key: unknown): unknown {
    return this.#entries.get(keyOf(key))?.[1];
  }
  *keys(): Iterable<unknown> {
    for (const [key] of this.#entries.values()) yield key;
  }
  set(key: unknown, value: unknown): this {
    this.#entries.set(keyOf(key), [key, value]);
    return this;
  }
}

/**
 * A list whose order is ignored in comparisons, because its x-kubernetes-list-type is `set` or `map`. The items of a
 * `map` list are identified by their key fields.
 */
export class KeyedList extends Array<unknown> {
  static override get [Symbol.species](): ArrayConstructor {
    return Array;
  }
  /** The names of the key fields if the list type is `map`. Null if the list type is `set`. */
  mapKeys: readonly string[] | null = null;
  static from2(items: readonly unknown[], mapKeys: readonly string[] | null): KeyedList {
    const result = new KeyedList();
    for (const item of items) result.push(item);
    result.mapKeys = mapKeys;
    return result;
  }
  /** The value that identifies an item. */
  identity(item: unknown): unknown {
    if (this.mapKeys === null || !(item instanceof MapValue)) return item;
    return this.mapKeys.map((key) => item.get(key) ?? null);
  }
  /** Appends the items of `other`. An item that is already present is replaced in its existing position. */
  merge(other: readonly unknown[]): KeyedList {
    const result = KeyedList.from2(this, this.mapKeys);
    for (const item of other) {
      const id = this.identity(item);
      const place = result.findIndex((one) => sameValue(this.identity(one), id));
      if (place === -1) result.push(item);
      else result[place] = item;
    }
    return result;
  }
}

const numeric = (value: unknown): bigint | number | null => {
  if (typeof value === 'bigint' || typeof value === 'number') return value;
  return value instanceof Uint ? value.value : null;
};

const containsAll = (list: readonly unknown[], items: readonly unknown[]): boolean =>
  items.every((item) => list.some((other) => sameValue(item, other)));

function sameList(a: readonly unknown[], b: readonly unknown[]): boolean {
  if (a.length !== b.length) return false;
  if (a instanceof KeyedList || b instanceof KeyedList) return containsAll(a, b) && containsAll(b, a);
  return a.every((item, i) => sameValue(item, b[i]));
}

function sameBytes(a: Uint8Array, b: unknown): boolean {
  return b instanceof Uint8Array && a.length === b.length && a.every((byte, i) => byte === b[i]);
}

export function sameValue(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a === 'string' || typeof a === 'boolean' || a === null) return false;
  const [left, right] = [numeric(a), numeric(b)];
  // biome-ignore lint/suspicious/noDoubleEquals: an int and a double are equal when their values are
  if (left !== null && right !== null) return left == right;
  if (Array.isArray(a)) return Array.isArray(b) && sameList(a, b);
  if (a instanceof Uint8Array) return sameBytes(a, b);
  return left === null && typeof a === 'object' && (a as Value).equals(b);
}

function compareBytes(a: Uint8Array, b: Uint8Array): number {
  return Buffer.compare(a, b);
}

/**
 * Compares strings by code point, as Go does. JavaScript's `<` compares UTF-16 code units, which can give a different
 * order for characters outside the Basic Multilingual Plane.
 */
function compareText(a: string, b: string): number {
  if (a === b) return 0;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: below the surrogates, both orders are the same
  if (/^[\u0000-\ud7ff]*$/.test(a) && /^[\u0000-\ud7ff]*$/.test(b)) return a < b ? -1 : 1;
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

/**
 * Returns a negative number if `a` is less than `b`, zero if they are equal, and a positive number otherwise. Throws if
 * the values cannot be ordered.
 */
export function compareValues(a: unknown, b: unknown): number {
  const [left, right] = [numeric(a), numeric(b)];
  if (left !== null && right !== null) {
    if (Number.isNaN(left) || Number.isNaN(right)) throw new CelError('NaN values cannot be ordered');
    return left < right ? -1 : left > right ? 1 : 0;
  }
  if (typeof a === 'string' && typeof b === 'string') return compareText(a, b);
  if (typeof a === 'boolean' && typeof b === 'boolean') return Number(a) - Number(b);
  if (a instanceof Uint8Array && b instanceof Uint8Array) return compareBytes(a, b);
  if ((a instanceof Duration && b instanceof Duration) || (a instanceof Timestamp && b instanceof Timestamp)) {
    return a.nanos < b.nanos ? -1 : a.nanos > b.nanos ? 1 : 0;
  }
  throw noOverload();
}

const PLAIN: Readonly<Record<string, CelType>> = { string: STRING, bigint: INT, number: DOUBLE, boolean: BOOL };
const LIST = listOf(DYN);

/** The type of a value, ignoring its element types. */
export function typeOfValue(value: unknown): CelType {
  const plain = PLAIN[typeof value];
  if (plain !== undefined) return plain;
  if (value === null) return NULL;
  if (Array.isArray(value)) return LIST;
  return value instanceof Uint8Array ? BYTES : (value as Value).celType;
}
