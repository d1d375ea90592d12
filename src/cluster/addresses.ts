import { isIP, isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';

/** Where the API and the nodes of a cluster are, as each side sees them. */
export interface Addresses {
  /** For clients on this machine, as it stands in a URL. */
  readonly local: string;
  /** For everybody who may reach it, pods among them: of the nodes, and of the API in its Endpoints. */
  readonly node: string;
  /** To be listened on beside `--host`, for pods and this machine; null: they reach that. */
  readonly inner: string | null;
  /** What the API's certificate has to be for. */
  readonly names: readonly string[];
}

const isLoopback = (host: string): boolean => host.startsWith('127.') || host === '::1' || host === 'localhost';

/**
 * Follows from `--host`. `gateway` is the machine's address as pods with networks of their own see it, null where pods
 * share the machine's; `machine` are its addresses beyond loopback.
 */
export function addressesOf(host: string, gateway: string | null, machine: readonly string[]): Addresses {
  const everywhere = host === '0.0.0.0' || host === '::';
  const local = everywhere ? '127.0.0.1' : isIP(host) === 6 ? `[${host}]` : host;
  const fallback = gateway ?? (isIPv4(host) && !everywhere ? host : '127.0.0.1');
  if (everywhere) return { local, node: machine.find(isIPv4) ?? fallback, inner: null, names: [...machine, fallback] };
  // Pods have IPv4 alone.
  const reachable = isIP(host) === 4 && !isLoopback(host);
  if (reachable) return { local, node: host, inner: null, names: [host] };
  const inner = fallback === host || (host === 'localhost' && gateway === null) ? null : fallback;
  return { local, node: fallback, inner, names: [host, fallback] };
}

/** Addresses of this machine beyond loopback. */
export const outerAddresses = (): string[] =>
  Object.values(networkInterfaces())
    .flatMap((each = []) => each)
    .filter(({ internal, address }) => !internal && !address.startsWith('fe80:'))
    .map(({ address }) => address);
