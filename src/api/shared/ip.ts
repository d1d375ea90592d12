import type { IpAddress } from '../../base/ip.ts';
import { formatV4, formatV6, parseIp } from '../../base/ip.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';

const OCTET = '(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)';
const PLAIN_V4 = new RegExp(`^${OCTET}(?:\\.${OCTET}){3}$`);

/** Returns 4 or 6, or 0 if `text` is not an IP address. Accepts leading zeros, which old objects may have. */
export function ipFamily(text: string): 0 | 4 | 6 {
  if (PLAIN_V4.test(text)) return 4;
  const ip = parseIp(text);
  return ip === null ? 0 : ip.family === 'IPv4' ? 4 : 6;
}

export const formatIp = (ip: IpAddress): string => (ip.family === 'IPv4' ? formatV4(ip.value) : formatV6(ip.value));

/**
 * Validates an IP address. Forms that parsers interpret differently, such as leading zeros, are rejected (KEP-4858).
 */
export function validateIp(text: string, field: string, errors: FieldErrors): void {
  if (PLAIN_V4.test(text)) return;
  const ip = parseIp(text);
  if (ip === null) errors.invalid(field, text, 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)');
  else if (ip.family === 'IPv4') {
    errors.invalid(
      field,
      text,
      text.includes(':') ? 'must not be an IPv4-mapped IPv6 address' : 'must not have leading 0s',
    );
  }
}
