import { CelError } from './errors.ts';
import { Duration, Timestamp } from './values.ts';

const SECOND = 1_000_000_000n;
const UNITS: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1000n,
  µs: 1000n,
  μs: 1000n,
  ms: 1_000_000n,
  s: SECOND,
  m: 60n * SECOND,
  h: 3600n * SECOND,
};

/** Parses a Go duration such as `1h30m` or `-1.5s`; returns null if it is invalid. */
export function parseDuration(text: string): Duration | null {
  const match = /^([+-]?)(0|(?:(?:\d+\.?\d*|\.\d+)(?:ns|us|µs|μs|ms|s|m|h))+)$/.exec(text);
  if (match === null) return null;
  let nanos = 0n;
  for (const [, whole = '', fraction = '', unit] of match[2]!.matchAll(/(\d*)\.?(\d*)(ns|us|µs|μs|ms|s|m|h)/g)) {
    const size = UNITS[unit!]!;
    nanos += BigInt(whole || '0') * size;
    if (fraction !== '') nanos += (BigInt(fraction) * size) / 10n ** BigInt(fraction.length);
  }
  if (nanos >= 2n ** 63n) return null;
  return new Duration(match[1] === '-' ? -nanos : nanos);
}

function fraction(nanos: bigint): string {
  const digits = nanos.toString().padStart(9, '0').replace(/0+$/, '');
  return digits === '' ? '' : `.${digits}`;
}

export function showDuration({ nanos }: Duration): string {
  const size = nanos < 0n ? -nanos : nanos;
  return `${nanos < 0n ? '-' : ''}${size / SECOND}${fraction(size % SECOND)}s`;
}

const TIME = /^(\d{4}-\d\d-\d\d)[Tt](\d\d:\d\d:\d\d)(?:[.,](\d+))?([Zz]|[+-]\d\d:\d\d)$/;

/** Parses an RFC 3339 timestamp; returns null if it is invalid. */
export function parseTimestamp(text: string): Timestamp | null {
  const match = TIME.exec(text);
  if (match === null) return null;
  const [, day, time, parts = '', zone = ''] = match;
  const local = Date.parse(`${day}T${time}Z`);
  // Reject dates that do not exist. Date.parse alone would turn 30 February into a day in March.
  if (Number.isNaN(local) || new Date(local).toISOString().slice(0, 10) !== day) return null;
  const [, sign, hours, minutes] = /([+-])(\d\d):(\d\d)/.exec(zone) ?? [];
  const offset = sign === undefined ? 0 : (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  return new Timestamp(BigInt(local - offset) * 1_000_000n + BigInt(parts.padEnd(9, '0').slice(0, 9)), offset / 60_000);
}

const floorDiv = (a: bigint, b: bigint): bigint => (a % b < 0n ? a / b - 1n : a / b);

const two = (value: number): string => String(value).padStart(2, '0');

export function showTimestamp({ nanos, offset }: Timestamp): string {
  const seconds = floorDiv(nanos, SECOND);
  const day = new Date((Number(seconds) + offset * 60) * 1000).toISOString();
  const ahead = Math.abs(offset);
  const zone = offset === 0 ? 'Z' : `${offset < 0 ? '-' : '+'}${two(Math.floor(ahead / 60))}:${two(ahead % 60)}`;
  return `${day.slice(0, 19)}${fraction(nanos - seconds * SECOND)}${zone}`;
}

/** Returns a Date whose UTC fields show the wall-clock time in `zone`. */
export function inZone({ nanos }: Timestamp, zone: string): Date {
  const ms = Number(floorDiv(nanos, 1_000_000n));
  const fixed = /^([+-]?)(\d\d?):(\d\d)$/.exec(zone);
  if (fixed !== null) {
    const offset = (Number(fixed[2]) * 60 + Number(fixed[3])) * 60_000;
    return new Date(ms + (fixed[1] === '-' ? -offset : offset));
  }
  if (zone === 'UTC' || zone === '') return new Date(ms);
  try {
    const shown = new Date(ms).toLocaleString('sv-SE', { timeZone: zone });
    return new Date(Date.parse(`${shown.replace(' ', 'T')}Z`) + (((ms % 1000) + 1000) % 1000));
  } catch {
    throw new CelError(`unknown time zone ${zone}`);
  }
}
