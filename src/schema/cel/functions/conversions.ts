import { CelError, noOverload } from '../errors.ts';
import { inZone, parseDuration, parseTimestamp, showDuration, showTimestamp } from '../times.ts';
import { Duration, MapValue, Optional, Timestamp, TypeValue, typeOfValue, Uint } from '../values.ts';
import { declareGlobals, declareMembers, type Functions, type Run } from './declare.ts';

/** Formats like Go's %g: the shortest form, with an exponent for very small and large values. */
function showDouble(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  if (Object.is(value, -0)) return '-0';
  const [digits = '', exponent = '0'] = value.toExponential().split('e');
  const power = Number(exponent);
  if (power >= -4 && power < 6) {
    const places = Math.max(0, digits.replace(/[-.]/g, '').length - 1 - power);
    return places > 0 ? value.toFixed(Math.min(places, 100)) : BigInt(value).toString();
  }
  return `${digits}e${power < 0 ? '-' : '+'}${String(Math.abs(power)).padStart(2, '0')}`;
}

/** Converts a value to text, for CEL's `string(x)` and for `%s` in a format string. */
export function toText(value: unknown): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return showDouble(value);
  if (value instanceof Uint) return String(value.value);
  if (value instanceof Duration) return showDuration(value);
  if (value instanceof Timestamp) return showTimestamp(value);
  if (value instanceof TypeValue) return value.name;
  if (!(value instanceof Uint8Array)) return String(value);
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value);
  } catch {
    throw new CelError('invalid UTF-8 in bytes, cannot convert to string');
  }
}

const cannot = (type: string): CelError => new CelError(`type conversion error from 'string' to '${type}'`);

function intOfText(text: string): bigint {
  const value = /^[+-]?\d+$/.test(text) ? BigInt(text.replace('+', '')) : null;
  if (value === null || BigInt.asIntN(64, value) !== value) throw cannot('int');
  return value;
}

function uintOfText(text: string): Uint {
  const value = /^\d+$/.test(text) ? BigInt(text) : null;
  if (value === null || BigInt.asUintN(64, value) !== value) throw cannot('uint');
  return new Uint(value);
}

function doubleOfText(text: string): number {
  if (/^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$/.test(text)) return Number(text);
  if (/^[+-]?inf(inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  if (/^nan$/i.test(text)) return Number.NaN;
  throw cannot('double');
}

function whole(value: number, low: number, high: number, what: string): bigint {
  if (Number.isNaN(value) || value <= low || value >= high) throw new CelError(`${what} overflow`);
  return BigInt(Math.trunc(value));
}

function boolOfText(text: string): boolean {
  if (['1', 't', 'T', 'TRUE', 'true', 'True'].includes(text)) return true;
  if (['0', 'f', 'F', 'FALSE', 'false', 'False'].includes(text)) return false;
  throw cannot('bool');
}

function durationOfText(text: string): Duration {
  const parsed = parseDuration(text);
  if (parsed === null) throw cannot('google.protobuf.Duration');
  return parsed;
}

function timestampOfText(text: string): Timestamp {
  const parsed = parseTimestamp(text);
  if (parsed === null) throw cannot('google.protobuf.Timestamp');
  return parsed;
}

/** Length as `size()` counts it: characters of text, bytes, items or keys. */
export function sizeOf(value: unknown): bigint {
  if (typeof value === 'string') {
    let size = value.length;
    for (let i = 0; i < value.length; i++) if ((value.charCodeAt(i) & 0xfc00) === 0xd800) size--;
    return BigInt(size);
  }
  if (Array.isArray(value) || value instanceof Uint8Array) return BigInt(value.length);
  if (value instanceof MapValue) return BigInt(value.size);
  throw noOverload();
}

const same = (value: unknown): unknown => value;

function isZero(value: unknown): boolean {
  if (value === null || value === '' || value === false || value === 0 || value === 0n) return true;
  if (value instanceof Uint) return value.value === 0n;
  if (value instanceof Duration) return value.nanos === 0n;
  if (Array.isArray(value) || value instanceof Uint8Array) return value.length === 0;
  return value instanceof MapValue && value.size === 0;
}

function presentValue(optional: Optional): unknown {
  if (!optional.present) throw new CelError('optional.none() dereference');
  return optional.value;
}

const DAY = 86_400_000;
const yearStart = (date: Date): number => Date.UTC(date.getUTCFullYear(), 0, 1);

/** The timestamp accessors, which use UTC or the time zone given as an argument. */
const PARTS: Readonly<Record<string, (date: Date) => number>> = {
  getFullYear: (date) => date.getUTCFullYear(),
  getMonth: (date) => date.getUTCMonth(),
  getDayOfYear: (date) => Math.floor((date.getTime() - yearStart(date)) / DAY),
  getDayOfMonth: (date) => date.getUTCDate() - 1,
  getDate: (date) => date.getUTCDate(),
  getDayOfWeek: (date) => date.getUTCDay(),
  getHours: (date) => date.getUTCHours(),
  getMinutes: (date) => date.getUTCMinutes(),
  getSeconds: (date) => date.getUTCSeconds(),
  getMilliseconds: (date) => date.getUTCMilliseconds(),
};

function timeParts(): Record<string, Run> {
  const out: Record<string, Run> = {};
  for (const [name, part] of Object.entries(PARTS)) {
    out[`timestamp.${name}() int`] = (time: Timestamp) => BigInt(part(inZone(time, 'UTC')));
    out[`timestamp.${name}(string) int`] = (time: Timestamp, zone: string) => BigInt(part(inZone(time, zone)));
  }
  return out;
}

export function declareConversions(into: Functions): void {
  declareGlobals(into, {
    'bool(bool) bool': same,
    'bool(string) bool': boolOfText,
    'bytes(bytes) bytes': same,
    'bytes(string) bytes': (text: string) => new TextEncoder().encode(text),
    'double(double) double': same,
    'double(int) double': Number,
    'double(string) double': doubleOfText,
    'double(uint) double': ({ value }: Uint) => Number(value),
    'duration(duration) duration': same,
    'duration(int) duration': (nanos: bigint) => new Duration(nanos),
    'duration(string) duration': durationOfText,
    'dyn(A) dyn': same,
    'int(int) int': same,
    'int(double) int': (value: number) => whole(value, -(2 ** 63), 2 ** 63, 'integer'),
    'int(duration) int': ({ nanos }: Duration) => nanos,
    'int(string) int': intOfText,
    'int(timestamp) int': ({ nanos }: Timestamp) => nanos / 1_000_000_000n,
    'int(uint) int': ({ value }: Uint) => {
      if (value >= 2n ** 63n) throw new CelError('integer overflow');
      return value;
    },
    'string(string) string': same,
    'string(bool) string': toText,
    'string(bytes) string': toText,
    'string(double) string': toText,
    'string(duration) string': toText,
    'string(int) string': toText,
    'string(timestamp) string': toText,
    'string(uint) string': toText,
    'timestamp(timestamp) timestamp': same,
    'timestamp(int) timestamp': (seconds: bigint) => new Timestamp(seconds * 1_000_000_000n),
    'timestamp(string) timestamp': timestampOfText,
    'uint(uint) uint': same,
    'uint(double) uint': (value: number) => new Uint(whole(value, -1, 2 ** 64, 'unsigned integer')),
    'uint(int) uint': (value: bigint) => {
      if (value < 0n) throw new CelError('unsigned integer overflow');
      return new Uint(value);
    },
    'uint(string) uint': uintOfText,
    'type(A) type(A)': (value: unknown) =>
      new TypeValue(typeOfValue(value).name === 'null' ? 'null_type' : typeOfValue(value).name),
    'size(bytes) int': sizeOf,
    'size(list(A)) int': sizeOf,
    'size(map(A, B)) int': sizeOf,
    'size(string) int': sizeOf,
    'optional.of(A) optional(A)': (value: unknown) => new Optional(value),
    'optional.ofNonZeroValue(A) optional(A)': (value: unknown) => (isZero(value) ? Optional.NONE : new Optional(value)),
    'optional.none() optional(A)': () => Optional.NONE,
    'optional.unwrap(list(optional(A))) list(A)': (items: readonly Optional[]) =>
      items.flatMap((item) => (item.present ? [item.value] : [])),
  });
  declareMembers(into, {
    'bytes.size() int': sizeOf,
    'list(A).size() int': sizeOf,
    'map(A, B).size() int': sizeOf,
    'string.size() int': sizeOf,
    'optional(A).value() A': presentValue,
    'optional(A).hasValue() bool': (optional: Optional) => optional.present,
    'optional(A).or(optional(A)) optional(A)': (one: Optional, other: Optional) => (one.present ? one : other),
    'optional(A).orValue(A) A': (one: Optional, other: unknown) => (one.present ? one.value : other),
    'list(optional(A)).unwrapOpt() list(A)': (items: readonly Optional[]) =>
      items.flatMap((item) => (item.present ? [item.value] : [])),
    'duration.getHours() int': ({ nanos }: Duration) => nanos / 3_600_000_000_000n,
    'duration.getMinutes() int': ({ nanos }: Duration) => nanos / 60_000_000_000n,
    'duration.getSeconds() int': ({ nanos }: Duration) => nanos / 1_000_000_000n,
    'duration.getMilliseconds() int': ({ nanos }: Duration) => nanos / 1_000_000n,
    ...timeParts(),
  });
}
