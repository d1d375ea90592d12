import {
  addQuantity,
  compareQuantity,
  formatQuantity,
  parseQuantity,
  type Quantity,
  subQuantity,
} from '../../../base/quantity.ts';
import { CelError } from '../errors.ts';
import type { Value } from '../values.ts';
import { declareGlobals, declareMembers, type Functions, QUANTITY, SEMVER } from './declare.ts';

class Amount implements Value {
  readonly celType = QUANTITY;
  readonly quantity: Quantity;
  constructor(quantity: Quantity) {
    this.quantity = quantity;
  }
  equals(other: unknown): boolean {
    return other instanceof Amount && compareQuantity(this.quantity, other.quantity) === 0;
  }
  toString(): string {
    return formatQuantity(this.quantity);
  }
}

function amountOf(text: string): Amount {
  try {
    return new Amount(parseQuantity(text));
  } catch (error) {
    throw new CelError((error as Error).message);
  }
}

function isAmount(text: string): boolean {
  try {
    parseQuantity(text);
    return true;
  } catch {
    return false;
  }
}

/** The amount as an integer; null when it has a fraction or is too large. */
function wholeOf({ quantity: { unscaled, scale } }: Amount): bigint | null {
  const size = 10n ** BigInt(Math.abs(scale));
  if (scale < 0 && unscaled % size !== 0n) return null;
  const value = scale < 0 ? unscaled / size : unscaled * size;
  return BigInt.asIntN(64, value) === value ? value : null;
}

const fromInt = (value: bigint): Quantity => ({ unscaled: value, scale: 0, format: 'DecimalSI' });

class Version implements Value {
  readonly celType = SEMVER;
  readonly numbers: readonly bigint[];
  readonly before: readonly string[];
  constructor(numbers: readonly bigint[], before: readonly string[]) {
    this.numbers = numbers;
    this.before = before;
  }
  equals(other: unknown): boolean {
    return other instanceof Version && compareVersions(this, other) === 0n;
  }
}

const order = (a: bigint | number | string, b: bigint | number | string): bigint => (a < b ? -1n : a > b ? 1n : 0n);

/**
 * Compares two pre-release identifiers, such as the `rc` or the `1` of `1.0.0-rc.1`. Numeric identifiers sort before
 * all others. See semver.org, item 11; `compareVersions` implements the rest of that ordering.
 */
function comparePart(a: string, b: string): bigint {
  const [left, right] = [/^\d+$/.test(a), /^\d+$/.test(b)];
  if (left && right) return order(BigInt(a), BigInt(b));
  return left === right ? order(a, b) : left ? -1n : 1n;
}

function compareVersions(a: Version, b: Version): bigint {
  for (const [i, number] of a.numbers.entries()) {
    const found = order(number, b.numbers[i]!);
    if (found !== 0n) return found;
  }
  if (a.before.length === 0 || b.before.length === 0)
    return order(b.before.length, a.before.length) && (a.before.length === 0 ? 1n : -1n);
  for (const [i, part] of a.before.entries()) {
    if (i >= b.before.length) return 1n;
    const found = comparePart(part, b.before[i]!);
    if (found !== 0n) return found;
  }
  return order(a.before.length, b.before.length);
}

const NUMBER = '(0|[1-9]\\d*)';
const PART = '(?:0|[1-9]\\d*|\\d*[A-Za-z-][0-9A-Za-z-]*)';
const SEMANTIC = new RegExp(
  `^${NUMBER}\\.${NUMBER}\\.${NUMBER}(?:-(${PART}(?:\\.${PART})*))?(?:\\+[0-9A-Za-z-]+(?:\\.[0-9A-Za-z-]+)*)?$`,
);

function parseVersion(text: string): Version | null {
  const match = SEMANTIC.exec(text);
  if (match === null) return null;
  return new Version(match.slice(1, 4).map(BigInt), match[4]?.split('.') ?? []);
}

/**
 * Normalizes a version, for example `v01.2` to `1.2.0`. Returns an empty string, which is not a valid version, if a
 * pre-release or build suffix follows fewer than three numbers, as in `1.2-rc`.
 */
function normalized(text: string): string {
  const [major = '', minor, ...rest] = text.replace(/^v/, '').split('.');
  const parts = [major, ...(minor === undefined ? [] : [minor]), ...(rest.length === 0 ? [] : [rest.join('.')])];
  const plain = parts.map((part) => part.replace(/^0+(?=\d)/, ''));
  if (plain.length < 3 && /[+-]/.test(plain.at(-1)!)) return '';
  return [...plain, '0', '0'].slice(0, Math.max(3, plain.length)).join('.');
}

function explain(text: string): string {
  const parts = text.split('.');
  if (text === '') return 'Version string empty';
  if (parts.length < 3) return 'No Major.Minor.Patch elements found';
  const broken = parts.slice(0, 2).find((part) => !/^\d+$/.test(part));
  if (broken !== undefined)
    return `Invalid character(s) found in ${parts[0] === broken ? 'major' : 'minor'} number ${JSON.stringify(broken)}`;
  return `Invalid character(s) found in patch number ${JSON.stringify(
    parts
      .slice(2)
      .join('.')
      .replace(/[-+].*$/, ''),
  )}`;
}

function versionOf(text: string, loose = false): Version {
  const parsed = parseVersion(loose ? normalized(text) : text);
  if (parsed === null) throw new CelError(explain(text));
  return parsed;
}

const isVersion = (text: string, loose = false): boolean => parseVersion(loose ? normalized(text) : text) !== null;

export function declareNumbers(into: Functions): void {
  declareGlobals(into, {
    'quantity(string) quantity': amountOf,
    'isQuantity(string) bool': isAmount,
    'sign(quantity) int': ({ quantity }: Amount) => order(quantity.unscaled, 0n),
    'semver(string) semver': (text: string) => versionOf(text),
    'semver(string, bool) semver': versionOf,
    'isSemver(string) bool': (text: string) => isVersion(text),
    'isSemver(string, bool) bool': isVersion,
  });
  declareMembers(into, {
    'quantity.isGreaterThan(quantity) bool': (a: Amount, b: Amount) => compareQuantity(a.quantity, b.quantity) > 0,
    'quantity.isLessThan(quantity) bool': (a: Amount, b: Amount) => compareQuantity(a.quantity, b.quantity) < 0,
    'quantity.compareTo(quantity) int': (a: Amount, b: Amount) => BigInt(compareQuantity(a.quantity, b.quantity)),
    'quantity.asApproximateFloat() double': ({ quantity }: Amount) => Number(`${quantity.unscaled}e${quantity.scale}`),
    'quantity.asInteger() int': (amount: Amount) => {
      const whole = wholeOf(amount);
      if (whole === null) throw new CelError('cannot convert value to integer');
      return whole;
    },
    'quantity.isInteger() bool': (amount: Amount) => wholeOf(amount) !== null,
    'quantity.add(quantity) quantity': (a: Amount, b: Amount) => new Amount(addQuantity(a.quantity, b.quantity)),
    'quantity.add(int) quantity': (a: Amount, b: bigint) => new Amount(addQuantity(a.quantity, fromInt(b))),
    'quantity.sub(quantity) quantity': (a: Amount, b: Amount) => new Amount(subQuantity(a.quantity, b.quantity)),
    'quantity.sub(int) quantity': (a: Amount, b: bigint) => new Amount(subQuantity(a.quantity, fromInt(b))),
    'semver.isGreaterThan(semver) bool': (a: Version, b: Version) => compareVersions(a, b) > 0n,
    'semver.isLessThan(semver) bool': (a: Version, b: Version) => compareVersions(a, b) < 0n,
    'semver.compareTo(semver) int': compareVersions,
    'semver.major() int': ({ numbers }: Version) => numbers[0],
    'semver.minor() int': ({ numbers }: Version) => numbers[1],
    'semver.patch() int': ({ numbers }: Version) => numbers[2],
  });
}
