import { type Cidr, cidrContains, formatV4, formatV6, type IpAddress, parseCidr, parseIp } from '../../../base/ip.ts';
import { parseRequestUri, type Uri } from '../../../base/uri.ts';
import { CelError } from '../errors.ts';
import { LiteralMap, type Value } from '../values.ts';
import { CIDR, declareGlobals, declareMembers, type Functions, IP, URL_TYPE } from './declare.ts';

class Address implements Value {
  readonly celType = IP;
  readonly ip: IpAddress;
  constructor(ip: IpAddress) {
    this.ip = ip;
  }
  equals(other: unknown): boolean {
    return other instanceof Address && other.ip.value === this.ip.value && other.ip.family === this.ip.family;
  }
  toString(): string {
    return this.ip.family === 'IPv4' ? formatV4(this.ip.value) : formatV6(this.ip.value);
  }
}

class Network implements Value {
  readonly celType = CIDR;
  readonly cidr: Cidr;
  constructor(cidr: Cidr) {
    this.cidr = cidr;
  }
  equals(other: unknown): boolean {
    return other instanceof Network && other.toString() === this.toString();
  }
  toString(): string {
    return `${new Address(this.cidr.ip)}/${this.cidr.bits}`;
  }
}

class Url implements Value {
  readonly celType = URL_TYPE;
  readonly text: string;
  readonly uri: Uri;
  constructor(text: string, uri: Uri) {
    this.text = text;
    this.uri = uri;
  }
  equals(other: unknown): boolean {
    return other instanceof Url && other.text === this.text;
  }
}

/** Matches an IPv4 octet with a leading zero, which Go's `netip` package rejects. */
const ZEROS = /(^|[.:])0\d+\.|\.0\d/;

function addressOf(text: string): Address {
  const quoted = JSON.stringify(text);
  if (text.includes('%')) throw new CelError(`IP address ${quoted} with zone value is not allowed`);
  const ip = ZEROS.test(text) ? null : parseIp(text);
  if (ip === null) {
    const why = /^[\d.]*$/.test(text) && text.includes('.') ? explainV4(text) : 'unable to parse IP';
    throw new CelError(`IP Address ${quoted} parse error during conversion from string: ParseAddr(${quoted}): ${why}`);
  }
  if (ip.family === 'IPv4' && text.includes(':')) {
    throw new CelError(`IPv4-mapped IPv6 address ${quoted} is not allowed`);
  }
  return new Address(ip);
}

function explainV4(text: string): string {
  const parts = text.split('.');
  if (parts.some((part) => Number(part) > 255)) return 'IPv4 field has value >255';
  if (parts.some((part) => part.length > 1 && part.startsWith('0'))) return 'IPv4 field has octet with leading zero';
  return parts.length < 4 ? 'IPv4 address too short' : 'IPv4 address too long';
}

function networkOf(text: string): Network {
  const quoted = JSON.stringify(text);
  const cidr = ZEROS.test(text) ? null : parseCidr(text);
  if (cidr === null) {
    const why = text.includes('/') ? 'prefix length out of range' : "no '/'";
    const detail = `netip.ParsePrefix(${quoted}): ${why}`;
    throw new CelError(`network address parse error during conversion from string: ${detail}`);
  }
  if (cidr.ip.family === 'IPv4' && text.includes(':')) {
    throw new CelError(`IPv4-mapped IPv6 address ${quoted} is not allowed`);
  }
  return new Network(cidr);
}

function works(make: (text: string) => unknown): (text: string) => boolean {
  return (text) => {
    try {
      make(text);
      return true;
    } catch {
      return false;
    }
  };
}

const within =
  (...ranges: readonly string[]) =>
  ({ ip }: Address): boolean =>
    ranges.some((range) => cidrContains(parseCidr(range)!, ip));

const isUnspecified = within('0.0.0.0/32', '::/128');
const isLoopback = within('127.0.0.0/8', '::1/128');
const isLinkLocal = within('169.254.0.0/16', 'fe80::/10');
const isMulticast = within('224.0.0.0/4', 'ff00::/8');
const isBroadcast = within('255.255.255.255/32');
const isGlobal = (address: Address): boolean =>
  ![isUnspecified, isLoopback, isLinkLocal, isMulticast, isBroadcast].some((test) => test(address));

const holds = ({ cidr }: Network, address: Address): boolean => cidrContains(cidr, address.ip);
const covers = ({ cidr }: Network, { cidr: other }: Network): boolean =>
  cidr.bits <= other.bits && cidrContains(cidr, other.ip);

function masked({ cidr }: Network): Network {
  const free = BigInt((cidr.ip.family === 'IPv4' ? 32 : 128) - cidr.bits);
  return new Network({ bits: cidr.bits, ip: { ...cidr.ip, value: (cidr.ip.value >> free) << free } });
}

function urlOf(text: string): Url {
  const uri = parseRequestUri(text);
  if (typeof uri === 'string') throw new CelError(`URL parse error during conversion from string: ${uri}`);
  // `parseRequestUri` treats a `#fragment` as part of the path, so parse the URL again without the fragment.
  const [whole = ''] = text.split('#');
  const bare = parseRequestUri(whole);
  return new Url(text, typeof bare === 'string' ? uri : bare);
}

const hostname = (host: string): string => host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1');

function queryOf({ uri }: Url): LiteralMap {
  const out = new LiteralMap();
  const found = new URLSearchParams(uri.query);
  for (const key of new Set(found.keys())) out.set(key, found.getAll(key));
  return out;
}

export function declareNetwork(into: Functions): void {
  declareGlobals(into, {
    'ip(string) ip': addressOf,
    'isIP(string) bool': works(addressOf),
    'ip.isCanonical(string) bool': (text: string) => String(addressOf(text)) === text,
    'string(ip) string': String,
    'cidr(string) cidr': networkOf,
    'isCIDR(string) bool': works(networkOf),
    'string(cidr) string': String,
    'url(string) url': urlOf,
    'isURL(string) bool': (text: string) => typeof parseRequestUri(text) !== 'string',
  });
  declareMembers(into, {
    'ip.family() int': ({ ip }: Address) => (ip.family === 'IPv4' ? 4n : 6n),
    'ip.isUnspecified() bool': isUnspecified,
    'ip.isLoopback() bool': isLoopback,
    'ip.isLinkLocalMulticast() bool': within('224.0.0.0/24', 'ff02::/16'),
    'ip.isLinkLocalUnicast() bool': isLinkLocal,
    'ip.isGlobalUnicast() bool': isGlobal,
    'cidr.containsIP(string) bool': (network: Network, text: string) => holds(network, addressOf(text)),
    'cidr.containsIP(ip) bool': holds,
    'cidr.containsCIDR(string) bool': (network: Network, text: string) => covers(network, networkOf(text)),
    'cidr.containsCIDR(cidr) bool': covers,
    'cidr.ip() ip': ({ cidr }: Network) => new Address(cidr.ip),
    'cidr.prefixLength() int': ({ cidr }: Network) => BigInt(cidr.bits),
    'cidr.masked() cidr': masked,
    'url.getScheme() string': ({ uri }: Url) => uri.scheme,
    'url.getHost() string': ({ uri }: Url) => uri.host,
    'url.getHostname() string': ({ uri }: Url) => hostname(uri.host),
    'url.getPort() string': ({ uri }: Url) => /:(\d*)$/.exec(uri.host)?.[1] ?? '',
    'url.getEscapedPath() string': ({ uri }: Url) => uri.path,
    'url.getQuery() map(string, list(string))': queryOf,
  });
}
