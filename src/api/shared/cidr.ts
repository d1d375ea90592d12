import type { Cidr } from '../../base/ip.ts';
import { cidrContains, parseCidr, parseIp } from '../../base/ip.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { formatIp, validateIp } from './ip.ts';

export { type Cidr, cidrContains, formatV4, type IpAddress, parseCidr, parseIp } from '../../base/ip.ts';

/** The network address of a CIDR, with its prefix length. */
export function formatNetwork({ ip, bits }: Cidr): string {
  const host = BigInt((ip.family === 'IPv4' ? 32 : 128) - bits);
  return `${formatIp({ ...ip, value: (ip.value >> host) << host })}/${bits}`;
}

/** Validates a CIDR. Forms that parsers interpret differently, such as leading zeros, are rejected (KEP-4858). */
export function validateCidr(text: string, field: string, errors: FieldErrors): void {
  const cidr = parseCidr(text);
  const refuse = (why: string): void => errors.invalid(field, text, why);
  if (cidr === null) {
    refuse('must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)');
    return;
  }
  const written = `${formatIp(cidr.ip)}/${cidr.bits}`;
  if (cidr.ip.family === 'IPv4' && text !== written) {
    refuse(
      text.includes(':')
        ? 'must not have an IPv4-mapped IPv6 address'
        : 'must not have leading 0s in IP or prefix length',
    );
  } else if (written !== formatNetwork(cidr)) refuse('must not have bits set beyond the prefix length');
}

const SPECIAL_TEXTS: readonly (readonly [readonly string[], string])[] = [
  [['0.0.0.0/32', '::/128'], 'may not be unspecified'],
  [['127.0.0.0/8', '::1/128'], 'may not be in the loopback range (127.0.0.0/8, ::1/128)'],
  [['169.254.0.0/16', 'fe80::/10'], 'may not be in the link-local range (169.254.0.0/16, fe80::/10)'],
  [['224.0.0.0/24', 'ff02::/16'], 'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)'],
];

/**
 * The upper half of the loopback range. Nodes that cannot create a real pod network take pod IPs from this range. The
 * pods can still reach each other, because they all run on the same host.
 */
export const LOOPBACK_PODS = '127.128.0.0/9';

const loopbackPods = parseCidr(LOOPBACK_PODS)!;
const SPECIAL = SPECIAL_TEXTS.map(([ranges, message]) => [ranges.map((range) => parseCidr(range)!), message] as const);

/**
 * Whether the object holds the endpoints of the `default/kubernetes` Service. These endpoints may use a loopback
 * address, because the API server may listen only on loopback.
 */
const isApiEndpoint = ({ metadata }: KubeObject): boolean =>
  metadata.namespace === 'default' && metadata.name === 'kubernetes';

/** Returns the function that validates the IP addresses in an Endpoints or EndpointSlice object. */
export const endpointIpRule = (endpoints: KubeObject): typeof validateIp =>
  isApiEndpoint(endpoints) ? validateIp : validateEndpointIp;

/**
 * Validates an endpoint's IP. Unspecified, loopback and link-local addresses are rejected, because other hosts cannot
 * reach them. The exception is LOOPBACK_PODS, the part of the loopback range that Perdure may use for pod IPs.
 */
export function validateEndpointIp(text: string, field: string, errors: FieldErrors): void {
  validateIp(text, field, errors);
  const ip = parseIp(text);
  if (ip === null) return;
  if (cidrContains(loopbackPods, ip)) return;
  for (const [ranges, message] of SPECIAL) {
    if (!ranges.some((range) => cidrContains(range, ip))) continue;
    errors.invalid(field, text, ip.value === 0n ? `${message} (${text})` : message);
  }
}
