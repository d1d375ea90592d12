import { BlockList, isIP } from 'node:net';

export type Environment = Readonly<Record<string, string | undefined>>;

const SCHEMES = ['http:', 'https:', 'socks5:', 'socks5h:'];

/**
 * Validates a proxy URL and returns it. The error message names `source` rather than the URL, which may contain a
 * password.
 */
export function checkedProxyUrl(url: string, source: string): string {
  if (URL.canParse(url) && SCHEMES.includes(new URL(url).protocol) && new URL(url).hostname !== '') return url;
  throw new Error(`${source} must be an http, https or socks5 URL`);
}

/** The host of a URL, without the brackets around an IPv6 address. */
export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '');

/** The proxy for a URL by the rules of Go's `net/http`, which kubectl follows. Loopback is never proxied. */
export function proxyFromEnvironment(target: string, env: Environment): string | undefined {
  const variable = (name: string): string => env[name] || env[name.toLowerCase()] || '';
  const url = new URL(target);
  const isSecure = url.protocol === 'https:';
  const name = isSecure ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const proxy = variable(name);
  const host = hostOf(url);
  if (proxy === '' || host === 'localhost') return undefined;
  const port = url.port || (isSecure ? '443' : '80');
  const exceptions = ['127.0.0.0/8', '::1', ...variable('NO_PROXY').split(',')];
  if (exceptions.some((entry) => matches(entry.trim().toLowerCase(), host, port))) return undefined;
  return checkedProxyUrl(proxy.includes('://') ? proxy : `http://${proxy}`, name);
}

/** Matches one NO_PROXY entry: `*`, an IP address, a CIDR, `example.com` (with subdomains) or `.example.com` (subdomains only). */
function matches(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true;
  const [, network = '', bits] = /^(.*)\/(\d+)$/.exec(entry) ?? [];
  if (isIP(network) !== 0) return isInRange(host, network, Number(bits));
  const [, name = entry, onlyPort = port] = /^\[(.*)\](?::(\d+))?$/.exec(entry) ?? /^([^:]*):(\d+)$/.exec(entry) ?? [];
  if (name === '' || onlyPort !== port) return false;
  if (isIP(name) !== 0) return isInRange(host, name, isIP(name) === 4 ? 32 : 128);
  const domain = name.replace(/^\*\./, '.');
  return isIP(host) === 0 && (domain.startsWith('.') ? host.endsWith(domain) : `.${host}`.endsWith(`.${domain}`));
}

function isInRange(host: string, network: string, bits: number): boolean {
  const family = isIP(network) === 4 ? 'ipv4' : 'ipv6';
  if (isIP(host) !== isIP(network) || bits > (family === 'ipv4' ? 32 : 128)) return false;
  const range = new BlockList();
  range.addSubnet(network, bits, family);
  return range.check(host, family);
}
