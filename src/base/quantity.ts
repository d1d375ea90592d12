/** The suffix family that a quantity was parsed with. Formatting uses the same family. */
export type QuantityFormat = 'DecimalSI' | 'BinarySI' | 'DecimalExponent';

/** Exact number `unscaled × 10^scale`. */
export interface Quantity {
  readonly unscaled: bigint;
  readonly scale: number;
  readonly format: QuantityFormat;
}

export const QUANTITY_FORMAT_ERROR =
  "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";

const NANO = -9;
/** The maximum value of a quantity with a binary suffix. Larger values are capped, as upstream does. */
const MAX_BINARY = 2n ** 63n - 1n;
/**
 * The largest exponent allowed in a quantity. No real quantity needs more, and arithmetic on such numbers would use too
 * much memory.
 */
const MAX_EXPONENT = 1000;
const SHAPE = /^([+-]?)(\d*)(?:\.(\d*))?([eEinumkKMGTP]*[-+]?\d*)$/;
const DECIMAL: Readonly<Record<string, number>> = { n: -9, u: -6, m: -3, '': 0, k: 3, M: 6, G: 9, T: 12, P: 15, E: 18 };
const BINARY: Readonly<Record<string, number>> = { Ki: 10, Mi: 20, Gi: 30, Ti: 40, Pi: 50, Ei: 60 };
const DECIMAL_BY_EXPONENT = new Map(Object.entries(DECIMAL).map(([suffix, exponent]) => [exponent, suffix]));
const BINARY_BY_EXPONENT = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];

const pow10 = (exponent: number): bigint => 10n ** BigInt(exponent);
const abs = (value: bigint): bigint => (value < 0n ? -value : value);

function divideUp(value: bigint, divisor: bigint): bigint {
  const quotient = value / divisor;
  if (quotient * divisor === value) return quotient;
  return value < 0n ? quotient - 1n : quotient + 1n;
}

interface Suffix {
  readonly base: 2 | 10;
  readonly exponent: number;
  readonly format: QuantityFormat;
}

function suffixOf(text: string): Suffix {
  const binary = BINARY[text];
  if (binary !== undefined) return { base: 2, exponent: binary, format: 'BinarySI' };
  const decimal = DECIMAL[text];
  if (decimal !== undefined) return { base: 10, exponent: decimal, format: 'DecimalSI' };
  if (/^[eE][-+]?\d+$/.test(text)) {
    const exponent = Number(text.slice(1));
    if (Math.abs(exponent) <= MAX_EXPONENT) return { base: 10, exponent, format: 'DecimalExponent' };
  }
  throw new RangeError("unable to parse quantity's suffix");
}

/**
 * Parses `500m`, `1.5Gi`, `1e3`. Precision finer than 10^-9 is rounded up (away from zero).
 * @throws RangeError with upstream's text (apimachinery resource.Quantity)
 */
export function parseQuantity(text: string): Quantity {
  const match = SHAPE.exec(text);
  if (text === '' || match === null) throw new RangeError(QUANTITY_FORMAT_ERROR);
  const whole = match[2]!;
  const fraction = match[3] ?? '';
  const suffix = suffixOf(match[4]!);
  if (whole === '' && fraction === '') throw new RangeError('unable to parse numeric part of quantity');
  let unscaled = BigInt(whole + fraction);
  let scale = -fraction.length;
  let format = suffix.format;
  if (suffix.base === 10) scale += suffix.exponent;
  else unscaled <<= BigInt(suffix.exponent);
  if (scale < NANO) {
    unscaled = divideUp(unscaled, pow10(NANO - scale));
    scale = NANO;
  }
  if (format === 'BinarySI') {
    const one = pow10(-scale);
    if (unscaled > MAX_BINARY * one) unscaled = MAX_BINARY * one;
    if (unscaled > 0n && unscaled < one) format = 'DecimalSI';
  }
  return { unscaled: match[1] === '-' ? -unscaled : unscaled, scale, format };
}

type QuantityLike = string | Quantity;
const asQuantity = (value: QuantityLike): Quantity => (typeof value === 'string' ? parseQuantity(value) : value);

function aligned(a: Quantity, b: Quantity): readonly [bigint, bigint, number] {
  if (a.scale === b.scale) return [a.unscaled, b.unscaled, a.scale];
  const scale = Math.min(a.scale, b.scale);
  return [a.unscaled * pow10(a.scale - scale), b.unscaled * pow10(b.scale - scale), scale];
}

/** Returns -1, 0 or 1 if `a` is less than, equal to or greater than `b`. */
export function compareQuantity(a: QuantityLike, b: QuantityLike): -1 | 0 | 1 {
  if (a === b) return 0;
  const [x, y] = aligned(asQuantity(a), asQuantity(b));
  return x < y ? -1 : x > y ? 1 : 0;
}

function combine(a: Quantity, b: Quantity, sign: bigint): Quantity {
  const [x, y, scale] = aligned(a, b);
  return { unscaled: x + sign * y, scale, format: a.unscaled === 0n ? b.format : a.format };
}

/** Returns `a + b` in the format of `a`, or in the format of `b` if `a` is zero. */
export function addQuantity(a: QuantityLike, b: QuantityLike): Quantity {
  return combine(asQuantity(a), asQuantity(b), 1n);
}

/** Returns `a - b` in the format of `a`, or in the format of `b` if `a` is zero. */
export function subQuantity(a: QuantityLike, b: QuantityLike): Quantity {
  return combine(asQuantity(a), asQuantity(b), -1n);
}

function formatDecimal(q: Quantity): string {
  let { unscaled, scale } = q;
  while (unscaled % 10n === 0n) {
    unscaled /= 10n;
    scale++;
  }
  while (scale % 3 !== 0) {
    unscaled *= 10n;
    scale--;
  }
  if (scale === 0) return String(unscaled);
  if (q.format === 'DecimalExponent') return `${unscaled}e${scale}`;
  const suffix = DECIMAL_BY_EXPONENT.get(scale);
  if (suffix !== undefined) return `${unscaled}${suffix}`;
  return scale > 18 ? `${unscaled * pow10(scale - 18)}E` : `${unscaled}e${scale}`;
}

/**
 * Formats a quantity canonically, as an integer with the largest possible suffix. Keeps the original suffix family
 * unless that would lose precision.
 */
export function formatQuantity(q: Quantity): string {
  if (q.unscaled === 0n) return '0';
  if (q.format !== 'BinarySI') return formatDecimal(q);
  const one = q.scale < 0 ? pow10(-q.scale) : 1n;
  const integer = q.scale >= 0 ? q.unscaled * pow10(q.scale) : q.unscaled / one;
  if (q.unscaled % one !== 0n || abs(integer) < 1024n) return formatDecimal({ ...q, format: 'DecimalSI' });
  let value = integer;
  let steps = 0;
  while (steps < BINARY_BY_EXPONENT.length - 1 && value % 1024n === 0n) {
    value /= 1024n;
    steps++;
  }
  return `${value}${BINARY_BY_EXPONENT[steps]}`;
}

const CACHE_LIMIT = 4096;

function cached<T>(compute: (text: string) => T): (text: string) => T {
  const known = new Map<string, T>();
  return (text) => {
    const hit = known.get(text);
    if (hit !== undefined) return hit;
    const value = compute(text);
    if (known.size >= CACHE_LIMIT) known.clear();
    known.set(text, value);
    return value;
  };
}

function scaled(q: Quantity, scale: number): number {
  if (q.unscaled === 0n) return 0;
  if (q.scale >= scale) return Number(q.unscaled * pow10(q.scale - scale));
  return Number(divideUp(q.unscaled, pow10(scale - q.scale)));
}

const cachedCanonical = cached((text) => formatQuantity(parseQuantity(text)));
const cachedValue = cached((text) => scaled(parseQuantity(text), 0));
const cachedMilli = cached((text) => scaled(parseQuantity(text), -3));

/** Returns the canonical form that the API server prints: `1000m` becomes `1`. Throws like `parseQuantity`. */
export function canonicalQuantity(text: string): string {
  return cachedCanonical(text);
}

/** The value in whole units, rounded away from zero. */
export function quantityValue(value: QuantityLike): number {
  return typeof value === 'string' ? cachedValue(value) : scaled(value, 0);
}

/** The value in thousandths, rounded away from zero. */
export function quantityMilli(value: QuantityLike): number {
  return typeof value === 'string' ? cachedMilli(value) : scaled(value, -3);
}

/** Creates a quantity from a whole number of units. */
export function quantityOf(value: number, format: QuantityFormat = 'DecimalSI'): Quantity {
  return { unscaled: BigInt(value), scale: 0, format };
}

/** Creates a quantity from a number of thousandths. */
export function quantityOfMilli(milli: number, format: QuantityFormat = 'DecimalSI'): Quantity {
  return { unscaled: BigInt(milli), scale: -3, format };
}
