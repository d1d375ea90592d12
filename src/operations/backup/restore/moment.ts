import { parseTime, rfc3339 } from '../../../base/time.ts';
import { OperationError } from '../../base/context.ts';

const MOMENT = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(?::(\d\d)(?:[.,](\d+))?)? ?(?:Z|UTC|GMT|([+-]\d\d):?(\d\d)?)$/i;

/**
 * Converts a time from RFC 3339 or PostgreSQL's format to RFC 3339 in UTC, with microseconds. The input must have a
 * time zone.
 */
export function momentOf(text: string, flag = '--at'): string {
  const [, date, minute, second = '00', fraction, hours = '+00', minutes = '00'] = MOMENT.exec(text.trim()) ?? [];
  const moment = parseTime(`${date}T${minute}:${second}${hours}:${minutes}`);
  if (Number.isNaN(moment))
    throw new OperationError(
      `${flag} must be a time with a time zone, such as 2026-01-15T12:30:00Z or "2026-01-15 14:30:00+02", not "${text}".`,
    );
  return fraction === undefined ? rfc3339(moment) : rfc3339(moment).replace('Z', `.${fraction.slice(0, 6)}Z`);
}
