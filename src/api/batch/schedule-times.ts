import type { Fields, Schedule } from './schedule.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
/**
 * How many days to search for the next firing time. A schedule with no match in that period, such as one for 31
 * February, is treated as never firing.
 */
const DAYS_AHEAD = 5 * 366;

const clocks = new Map<string, Intl.DateTimeFormat>();

/**
 * Returns the wall-clock time in `zone` at the instant `at`, encoded as if it were UTC. For example, if clocks in the
 * zone show 14:00, the result is the timestamp of 14:00 UTC on the same date.
 */
export function wallTime(at: number, zone: string): number {
  if (zone === 'UTC') return at;
  let clock = clocks.get(zone);
  if (clock === undefined) {
    clock = new Intl.DateTimeFormat('en-US', {
      timeZone: zone,
      hourCycle: 'h23',
      year: 'numeric',
      month: 'numeric',
      day: 'numeric',
      hour: 'numeric',
      minute: 'numeric',
      second: 'numeric',
    });
    clocks.set(zone, clock);
  }
  const [month, day, year, hour, minute, second] = clock.format(at).split(/\D+/).map(Number) as [
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  return Date.UTC(year, month - 1, day, hour, minute, second);
}

function dayMatches([, , days, months, weekdays]: Fields, midnight: number): boolean {
  const date = new Date(midnight);
  if (!months.values.has(date.getUTCMonth() + 1)) return false;
  const day = days.values.has(date.getUTCDate());
  const weekday = weekdays.values.has(date.getUTCDay());
  // If the schedule restricts both the day of the month and the day of the week, a date has to match only one of the
  // two fields. If either field is a wildcard, the date must match the other field.
  return days.any || weekdays.any ? day && weekday : day || weekday;
}

/** Returns the schedule's first firing time on the given day that is later than `after`, or null if there is none. */
function inDay([minutes, hours]: Fields, midnight: number, after: number, zone: string): number | null {
  const offsets = new Set([midnight - DAY, midnight + 2 * DAY].map((at) => wallTime(at, zone) - at));
  let first: number | null = null;
  for (const hour of hours.values) {
    for (const minute of minutes.values) {
      const wall = midnight + hour * HOUR + minute * MINUTE;
      for (const offset of offsets) {
        const at = wall - offset;
        if (at <= after || (first !== null && at >= first)) continue;
        // On a day with a daylight saving change, a wall-clock time may be skipped or occur twice. Check that this
        // instant really has the scheduled wall-clock time.
        if (offsets.size === 1 || wallTime(at, zone) === wall) first = at;
      }
      if (first !== null && offsets.size === 1) return first;
    }
  }
  return first;
}

/**
 * Returns the schedule's first firing time that is later than `after`, or null if there is none within five years. Both
 * times are in milliseconds since the epoch. Cron fields are matched against wall-clock time in the schedule's own time
 * zone, or in `zone` if the schedule has none.
 */
export function nextTime(schedule: Schedule, after: number, zone = 'UTC'): number | null {
  if ('everyMs' in schedule) return Math.floor(after / 1000) * 1000 + schedule.everyMs;
  const { fields } = schedule;
  const place = schedule.zone ?? zone;
  const today = Math.floor(wallTime(after, place) / DAY) * DAY;
  for (let i = 0; i <= DAYS_AHEAD; i++) {
    const midnight = today + i * DAY;
    if (!dayMatches(fields, midnight)) continue;
    const at = inDay(fields, midnight, after, place);
    if (at !== null) return at;
  }
  return null;
}
