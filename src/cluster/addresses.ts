import { isIP, isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';

/** The addresses of a cluster's API server and nodes, for each kind of client. */
export interface Addresses {
  /** The address for clients on this host, formatted for a URL. */
  readonly local: string;
  /** The address advertised to pods and other clients, in Node status and in the API server's Endpoints. */
  readonly node: string;
  /**
   * An extra address on which the API server listens when pods or clients on this host cannot reach the `--host`
   * address. Otherwise null.
   */
  readonly inner: string | null;
  /** The names that the API server's certificate must cover. */
  readonly names: readonly string[];
}

const isLoopback = (host: string): boolean => host.startsWith('127.') || host === '::1' || host === 'localhost';

/**
 * Derives the addresses from `--host`. `gateway` is the host's address on the pod network, or null if pods share the
 * host's network. `hostAddresses` lists the host's non-loopback addresses.
 */
export function addressesOf(host: string, gateway: string | null, hostAddresses: readonly string[]): Addresses {
  const everywhere = host === '0.0.0.0' || host === '::';
  const local = everywhere ? '127.0.0.1' : isIP(host) === 6 ? `[${host}]` : host;
  const fallback = gateway ?? (isIPv4(host) && !everywhere ? host : '127.0.0.1');
  if (everywhere)
    return { local, node: hostAddresses.find(isIPv4) ?? fallback, inner: null, names: [...hostAddresses, fallback] };
  // Pods have only IPv4, so they cannot reach an IPv6 `--host`.
  const reachable = isIP(host) === 4 && !isLoopback(host);
  if (reachable) return { local, node: host, inner: null, names: [host] };
  const inner = fallback === host || (host === 'localhost' && gateway === null) ? null : fallback;
  return { local, node: fallback, inner, names: [host, fallback] };
}

/** The non-loopback addresses of this host. */
export const outerAddresses = (): string[] =>
  Object.values(networkInterfaces())
    .flatMap((each = []) => each)
    .filter(({ internal, address }) => !internal && !address.startsWith('fe80:'))
    .map(({ address }) => address);
