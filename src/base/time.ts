const pad = (value: number, width: number): string => String(value).padStart(width, '0');

/**
 * A cache of formatted timestamps, keyed by Unix time in seconds. Objects are rewritten often, so the same recent
 * timestamps are formatted repeatedly.
 */
const texts = new Map<number, string>();
const MOST_TEXTS = 1024;

/** RFC 3339 with seconds: `2026-01-02T03:04:05Z`. */
export function rfc3339(ms: number): string {
  const second = Math.floor(ms / 1000);
  let text = texts.get(second);
  if (text === undefined) {
    if (texts.size >= MOST_TEXTS) texts.clear();
    text = `${new Date(second * 1000).toISOString().slice(0, 19)}Z`;
    texts.set(second, text);
  }
  return text;
}

function withFraction(ms: number, digits: number): string {
  const second = Math.floor(ms / 1000);
  const fraction = Math.floor((ms - second * 1000) * 10 ** (digits - 3) + 1e-6);
  return `${rfc3339(ms).slice(0, 19)}.${pad(fraction, digits)}Z`;
}

/** RFC 3339 with six digits, as MicroTime prints it. */
export function rfc3339Micro(ms: number): string {
  return withFraction(ms, 6);
}

const RFC3339 =
  /^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:[.,]\d+)?(?:Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)$/;

/** A cache of parsed timestamps. An object's timestamps are parsed again on every write. */
const parsed = new Map<string, number>();
const MOST_PARSED = 1024;

/** Parses an RFC 3339 time into milliseconds since the epoch. Returns NaN if it is invalid. */
export function parseTime(text: string | undefined | null): number {
  if (text === undefined || text === null) return Number.NaN;
  const known = parsed.get(text);
  if (known !== undefined) return known;
  const ms = parse(text);
  // Do not cache invalid input, which can be arbitrarily long.
  if (Number.isNaN(ms)) return ms;
  if (parsed.size >= MOST_PARSED) parsed.clear();
  parsed.set(text, ms);
  return ms;
}

function parse(text: string): number {
  if (!RFC3339.test(text)) return Number.NaN;
  const ms = Date.parse(text.replace(',', '.'));
  // Date.parse rolls 30 February over into March, so reject such dates here.
  const day = Number(text.slice(8, 10));
  if (day > 28 && new Date(Date.parse(`${text.slice(0, 10)}T00:00:00Z`)).getUTCDate() !== day) return Number.NaN;
  return ms;
}

/** Formats an age as kubectl does: at most two units, with less precision for longer durations. */
export function humanDuration(ms: number): string {
  const seconds = Math.trunc(ms / 1000);
  if (seconds < -1) return '<invalid>';
  if (seconds <= 0) return '0s';
  if (seconds < 120) return `${seconds}s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 10) return joined(minutes, 'm', seconds % 60, 's');
  if (minutes < 180) return `${minutes}m`;
  const hours = Math.floor(minutes / 60);
  if (hours < 8) return joined(hours, 'h', minutes % 60, 'm');
  if (hours < 48) return `${hours}h`;
  const days = Math.floor(hours / 24);
  if (hours < 24 * 8) return joined(days, 'd', hours % 24, 'h');
  if (hours < 24 * 365 * 2) return `${days}d`;
  const years = Math.floor(days / 365);
  return hours < 24 * 365 * 8 ? joined(years, 'y', days % 365, 'd') : `${years}y`;
}

function joined(large: number, largeUnit: string, small: number, smallUnit: string): string {
  return small === 0 ? `${large}${largeUnit}` : `${large}${largeUnit}${small}${smallUnit}`;
}

const UNIT_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  μs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
};

/**
 * Parses a Go duration into milliseconds. Examples: `1h30m`, `1.5s`, `-2ms`, `0`.
 * @throws RangeError with Go's text
 */
export function parseGoDuration(text: string): number {
  const invalid = (why: string): RangeError => new RangeError(`time: ${why} ${JSON.stringify(text)}`);
  const sign = text.startsWith('-') ? -1 : 1;
  let rest = /^[+-]/.test(text) ? text.slice(1) : text;
  if (rest === '0') return 0;
  if (rest === '') throw invalid('invalid duration');
  let ms = 0;
  while (rest !== '') {
    const match = /^(\d*)(?:\.(\d*))?([^\d.]*)/.exec(rest)!;
    if ((match[1] ?? '') === '' && (match[2] ?? '') === '') throw invalid('invalid duration');
    const unit = match[3]!;
    if (unit === '') throw invalid('missing unit in duration');
    const scale = Object.hasOwn(UNIT_MS, unit) ? UNIT_MS[unit] : undefined;
    if (scale === undefined) throw invalid(`unknown unit ${JSON.stringify(unit)} in duration`);
    ms += Number(`${match[1] === '' ? '0' : match[1]}.${match[2] ?? '0'}0`) * scale;
    rest = rest.slice(match[0].length);
  }
  return sign * ms;
}

const trimmed = (value: number, digits: number): string => String(Number(value.toFixed(digits)));

/** Formats a duration as Go does: `1h0m0s`, `1.5s`, `250ms`, `0s`. */
export function formatGoDuration(ms: number): string {
  if (ms < 0) return `-${formatGoDuration(-ms)}`;
  const nanos = Math.round(ms * 1e6);
  if (nanos === 0) return '0s';
  if (nanos < 1e3) return `${nanos}ns`;
  if (nanos < 1e6) return `${trimmed(nanos / 1e3, 3)}µs`;
  if (nanos < 1e9) return `${trimmed(nanos / 1e6, 6)}ms`;
  const minutes = Math.floor(nanos / 6e10);
  const seconds = `${trimmed((nanos - minutes * 6e10) / 1e9, 9)}s`;
  if (minutes === 0) return seconds;
  return minutes < 60 ? `${minutes}m${seconds}` : `${Math.floor(minutes / 60)}h${minutes % 60}m${seconds}`;
}
