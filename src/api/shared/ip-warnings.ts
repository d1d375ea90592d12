import { quote } from '../../schema/field-errors.ts';
import { formatNetwork, type IpAddress, parseCidr, parseIp } from './cidr.ts';
import { formatIp } from './ip.ts';

const PLAIN_V4 = /^(0|[1-9]\d*)(\.(0|[1-9]\d*)){3}$/;

/**
 * Whether `text` is a non-standard spelling of an IPv4 address: either one that Go's strict parser rejects
 * (`010.0.0.1`) or an IPv4-mapped IPv6 address (`::ffff:10.0.0.1`).
 */
const isOdd = (text: string, ip: IpAddress): boolean => ip.family === 'IPv4' && !PLAIN_V4.test(text);

/** Warnings for a valid IP address that is not in canonical form. */
export function ipWarnings(text: string, field: string): readonly string[] {
  const ip = parseIp(text);
  if (ip === null) return [];
  const usual = quote(formatIp(ip));
  if (isOdd(text, ip)) {
    return [`${field}: non-standard IP address ${quote(text)} is invalid: use ${usual}`];
  }
  if (quote(text) === usual) return [];
  return [`${field}: IPv6 address ${quote(text)} should be in RFC 5952 canonical format (${usual})`];
}

/** Warnings for a CIDR that is not in canonical form, or has bits set beyond its prefix. */
export function cidrWarnings(text: string, field: string): readonly string[] {
  const cidr = parseCidr(text);
  if (cidr === null) return [];
  const { ip, bits } = cidr;
  const all = ip.family === 'IPv4' ? 32 : 128;
  const network = formatNetwork(cidr);
  const out: string[] = [];
  if (network !== `${formatIp(ip)}/${bits}`) {
    const one = `${formatIp(ip)}/${all}`;
    out.push(
      `${field}: CIDR value ${quote(text)} is ambiguous in this context (should be ${quote(network)} or ${quote(one)}?)`,
    );
  }
  if (isOdd(text.split('/', 1)[0]!, ip)) {
    out.push(`${field}: non-standard CIDR value ${quote(text)} is invalid: use ${quote(network)}`);
  } else if (out.length === 0 && text !== network) {
    out.push(`${field}: IPv6 CIDR value ${quote(text)} should be in RFC 5952 canonical format (${quote(network)})`);
  }
  return out;
}
