import { bytesText } from '../base/bytes.ts';
import type { LaneState, Timeline } from './model.ts';

const two = (value: number): string => String(value).padStart(2, '0');

/** Formats a duration, for example as `0s`, `2.4s`, `21s`, `2m30s`, `1h05m`. */
export function durationText(ms: number): string {
  const seconds = ms / 1000;
  if (seconds < 9.95) return `${seconds.toFixed(1).replace('.0', '')}s`;
  const whole = Math.round(seconds);
  if (whole < 60) return `${whole}s`;
  if (whole < 3600) return `${Math.floor(whole / 60)}m${two(whole % 60)}s`;
  return `${Math.floor(whole / 3600)}h${two(Math.floor((whole % 3600) / 60))}m`;
}

export const STATE_TEXT: Readonly<Record<LaneState, string>> = {
  ready: 'ready',
  starting: 'starting',
  pending: 'pending',
  'not-ready': 'not ready',
  crashing: 'crashing',
  leaving: 'terminating',
  lost: 'lost',
  absent: 'absent',
  unknown: 'state unknown',
};

/** Formats bytes like `34 MiB`, and any other amount as the number followed by its unit. */
export function amountText(value: number, unit = 'bytes'): string {
  return unit === 'bytes' ? bytesText(value) : `${value.toLocaleString('en-US')} ${unit}`;
}

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** Formats a time as `Mar 4`, `14:05` and `14:05:09`, in the local time zone. */
export function wallParts(atMs: number): { readonly day: string; readonly minute: string; readonly second: string } {
  const date = new Date(atMs);
  const minute = `${two(date.getHours())}:${two(date.getMinutes())}`;
  return { day: `${MONTHS[date.getMonth()]} ${date.getDate()}`, minute, second: `${minute}:${two(date.getSeconds())}` };
}

const HALF_DAY_MS = 43_200_000;

/**
 * Formats a time for a timeline's table, as either elapsed or wall-clock time. A wall-clock time includes the date if
 * the timeline spans more than 12 hours.
 */
export function momentText(atMs: number, { clock, fromMs, toMs }: Pick<Timeline, 'clock' | 'fromMs' | 'toMs'>): string {
  if (clock === 'elapsed') return durationText(atMs);
  const { day, second } = wallParts(atMs);
  return toMs - fromMs > HALF_DAY_MS ? `${day} ${second}` : second;
}
