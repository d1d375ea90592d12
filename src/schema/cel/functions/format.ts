import { CelError } from '../errors.ts';
import { type CelType, isDyn } from '../types.ts';
import { Duration, MapValue, Timestamp, typeOfValue, Uint } from '../values.ts';
import { toText } from './conversions.ts';

const DEFAULT_PRECISION = 6;

/** The types that each formatting clause accepts, and its error message for other types. */
const CLAUSES: Readonly<Record<string, readonly [takes: string, otherwise: string]>> = {
  s: [
    'string bool bytes int uint double map list type duration timestamp null_type',
    'string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps',
  ],
  d: ['int uint', 'decimal clause can only be used on integers'],
  f: ['double', 'fixed-point clause can only be used on doubles'],
  e: ['double', 'scientific clause can only be used on doubles'],
  b: ['int uint bool', 'only integers and bools can be formatted as binary'],
  o: ['int uint', 'octal clause can only be used on integers'],
  x: ['int uint string bytes', 'only integers, byte buffers, and strings can be formatted as hex'],
  X: ['int uint string bytes', 'only integers, byte buffers, and strings can be formatted as hex'],
};

/** The error if a clause does not accept a type; otherwise null. */
function mismatch(verb: string, { kind, name }: CelType): string | null {
  const [takes, otherwise] = CLAUSES[verb]!;
  const shown = kind === 'null_type' ? kind : name;
  return takes.split(' ').includes(kind) ? null : `error during formatting: ${otherwise}, was given ${shown}`;
}

/** Formats an element of a list or map. */
function inner(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (value instanceof Uint8Array) return `b${JSON.stringify(toText(value))}`;
  if (value instanceof Timestamp) return `timestamp(${JSON.stringify(toText(value))})`;
  if (value instanceof Duration) return `duration(${JSON.stringify(toText(value))})`;
  if (typeof value === 'number')
    return Number.isFinite(value) ? value.toFixed(DEFAULT_PRECISION) : `"${toText(value)}"`;
  return text(value);
}

function text(value: unknown): string {
  if (Array.isArray(value)) return `[${Array.from(value, inner).join(', ')}]`;
  if (!(value instanceof MapValue)) return toText(value);
  const entries = [...value.keys()].map((key) => [inner(key), inner(value.get(key))] as const);
  const sorted = entries.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
  return `{${sorted.map(([key, item]) => `${key}:${item}`).join(', ')}}`;
}

const wholeOf = (value: unknown): bigint => (value instanceof Uint ? value.value : (value as bigint));

function special(value: number): string | null {
  if (Number.isNaN(value)) return 'NaN';
  return Number.isFinite(value) ? null : value > 0 ? '∞' : '-∞';
}

/** Rounds to `precision` decimal places as Go does, with ties to even. */
function rounded(value: number, precision: number): string {
  const scaled = Math.abs(value) * 10 ** precision;
  const middle = precision < 16 && scaled % 1 === 0.5 && Math.floor(scaled) % 2 === 0;
  return (middle ? (Math.sign(value) * Math.floor(scaled)) / 10 ** precision : value).toFixed(precision);
}

function fixed(value: number, precision: number): string {
  const [whole = '', fraction] = rounded(value, precision).split('.');
  const grouped = whole.replace(/\B(?=(\d{3})+$)/g, ',');
  return fraction === undefined ? grouped : `${grouped}.${fraction}`;
}

/** Formats a number in scientific notation for `%e`. As in upstream, a precision in the format string is ignored. */
function scientific(value: number): string {
  const [digits, exponent = '0'] = value.toExponential(DEFAULT_PRECISION).split('e');
  const power = String(Math.abs(Number(exponent))).padStart(2, '0');
  const raised = Array.from(power, (digit) => '⁰¹²³⁴⁵⁶⁷⁸⁹'[Number(digit)]).join('');
  return `${digits}×10${exponent.startsWith('-') ? '⁻' : ''}${raised}`;
}

function hex(value: unknown): string {
  const bytes = typeof value === 'string' || value instanceof Uint8Array;
  return bytes ? Buffer.from(value as string).toString('hex') : wholeOf(value).toString(16);
}

const WRITERS: Readonly<Record<string, (value: unknown, precision: number) => string>> = {
  s: text,
  d: (value) => String(wholeOf(value)),
  f: (value, precision) => special(Number(value)) ?? fixed(Number(value), precision),
  e: (value) => special(Number(value)) ?? scientific(Number(value)),
  b: (value) => (typeof value === 'boolean' ? String(Number(value)) : wholeOf(value).toString(2)),
  o: (value) => wholeOf(value).toString(8),
  x: hex,
  X: (value) => hex(value).toUpperCase(),
};

interface Clause {
  readonly verb: string;
  readonly precision: number;
}

const CLAUSE = /%(?:%|(?:\.(\d+))?([\s\S]?))/gu;

/** Splits a format string into literal text and clauses. Throws for an unknown clause. */
function parts(pattern: string): readonly (string | Clause)[] {
  const out: (string | Clause)[] = [];
  let end = 0;
  for (const { 0: whole, 1: precision, 2: verb, index } of pattern.matchAll(CLAUSE)) {
    out.push(pattern.slice(end, index));
    end = index + whole.length;
    if (verb === undefined) out.push('%');
    else if (verb === '') throw new CelError('unexpected end of string');
    else if (!Object.hasOwn(CLAUSES, verb)) {
      throw new CelError(`could not parse formatting clause: unrecognized formatting clause "${verb}"`);
    } else out.push({ verb, precision: precision === undefined ? DEFAULT_PRECISION : Number(precision) });
  }
  return [...out, pattern.slice(end)];
}

/** Whether a string names a non-finite number. `%f` and `%e` accept these strings. */
const isNumeral = (value: unknown): boolean => ['NaN', 'Infinity', '-Infinity'].includes(value as string);

/** Implements CEL's `format` function, as in `'%d of %s'.format([1, 'x'])`. */
export function format(pattern: string, values: readonly unknown[]): string {
  let next = 0;
  const write = (part: string | Clause): string => {
    if (typeof part === 'string') return part;
    if (next >= values.length) throw new CelError(`index ${next} out of range`);
    const value = values[next++];
    const problem = mismatch(part.verb, typeOfValue(value));
    if (problem !== null && !('fe'.includes(part.verb) && isNumeral(value))) throw new CelError(problem);
    return WRITERS[part.verb]!(value, part.precision);
  };
  return parts(pattern).map(write).join('');
}

/**
 * Checks a format string against the argument types. Returns null if they match. Otherwise returns the index of the
 * offending argument and the error. An index of -1 refers to the whole call.
 */
export function formatProblem(pattern: string, types: readonly CelType[]): readonly [at: number, why: string] | null {
  let clauses: Clause[];
  try {
    clauses = parts(pattern).filter((part) => typeof part !== 'string');
  } catch (error) {
    if (error instanceof CelError) return [-1, error.message];
    throw error;
  }
  for (const [i, { verb }] of clauses.entries()) {
    const type = types[i];
    if (type === undefined) return [-1, `index ${i} out of range`];
    const open = isDyn(type) || ('fe'.includes(verb) && type.kind === 'string');
    const problem = open ? null : mismatch(verb, type);
    if (problem !== null) return [i, problem];
  }
  if (clauses.length === types.length) return null;
  return [-1, `too many arguments supplied to string.format (expected ${clauses.length}, got ${types.length})`];
}
