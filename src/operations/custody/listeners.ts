// Profiles query a database over its local socket, which says nothing about whether clients can connect. The kernel's
// socket tables do, for any server.
import { type Context, unlessCancelled } from '../base/context.ts';
import type { Pod } from '../base/observed.ts';
import { shell } from '../databases/shell/script.ts';
import { memberTransport } from '../members/transport.ts';

export interface Listener {
  readonly address: string;
  readonly port: number;
}

/** By the pod's UID. A pod whose sockets could not be read is absent. */
export type Listeners = ReadonlyMap<string | undefined, readonly Listener[]>;

/** State 0A is LISTEN. The heading shows that a table was read. */
const READ_TABLES = shell([
  `listening() { grep -e local_address -e ' 0A ' "$1"; }
  listening /proc/net/tcp && { [ ! -e /proc/net/tcp6 ] || listening /proc/net/tcp6; }`,
]);
const ROW = /^ *\d+: ([\dA-F]{8}|[\dA-F]{32}):([\dA-F]{4}) \S+ 0A /gm;
const MAPPED_IPV4 = /^0{16}FFFF0000/;
/** A mesh's proxy takes the pod's traffic, and may pass it to a server that listens only on loopback. */
const MESH_PROXY = /^(istio-proxy|linkerd-proxy|kuma-sidecar|consul-dataplane|envoy)/;

const isIPv6 = (ip: string): boolean => ip.includes(':');
const canonical = (ip: string): string => (isIPv6(ip) ? new URL(`http://[${ip}]`).hostname.slice(1, -1) : ip);

/** The kernel prints an address as little-endian words of 32 bits. */
function addressOf(hex: string): string {
  const bytes = Buffer.from(hex.replace(MAPPED_IPV4, ''), 'hex').swap32();
  return bytes.length === 4 ? bytes.join('.') : canonical(bytes.toString('hex').match(/.{4}/g)!.join(':'));
}

/** Undefined if the text is not a socket table. */
export const parseListeners = (text: string): readonly Listener[] | undefined =>
  text.includes('local_address')
    ? [...text.matchAll(ROW)].map(([, hex, port]) => ({ address: addressOf(hex!), port: Number.parseInt(port!, 16) }))
    : undefined;

export const allContainers = ({ spec }: Pod) => [...spec.containers, ...(spec.initContainers ?? [])];

/** The number of a Service's `targetPort` in this pod. Undefined for a name that the pod does not declare. */
export const portNumber = (pod: Pod, target: number | string): number | undefined =>
  typeof target === 'number'
    ? target
    : allContainers(pod)
        .flatMap(({ ports = [] }) => ports)
        .find(({ name }) => name === target)?.containerPort;

type PortState = 'open' | 'closed' | 'unknown';

/** Whether a connection to the pod's address finds a listener. */
export function judgePort(pod: Pod, target: number | string, listeners: readonly Listener[] | undefined): PortState {
  const { podIP, podIPs = [] } = pod.status;
  if (listeners === undefined || !podIP) return 'unknown';
  const own = [podIP, ...podIPs.map(({ ip = '' }) => ip)].map(canonical);
  const reachable = [...own, '::', ...(own.every(isIPv6) ? [] : ['0.0.0.0'])];
  const bound = listeners.filter(({ port }) => port === portNumber(pod, target));
  if (bound.some(({ address }) => reachable.includes(address))) return 'open';
  return bound.length > 0 && allContainers(pod).some(({ name }) => MESH_PROXY.test(name)) ? 'unknown' : 'closed';
}

/** Reads what the pods listen on. A pod that does not answer keeps its entry in `earlier`. */
export async function readListeners(
  { client, clock, signal }: Context,
  pods: readonly Pod[],
  earlier: Listeners = new Map(),
): Promise<Listeners> {
  const transport = memberTransport(client, clock);
  const found = new Map(earlier);
  const read = async (pod: Pod): Promise<void> => {
    // The containers share a network namespace, so any that has a shell will do.
    for (const { name } of pod.spec.containers) {
      const listeners = await transport.exec(pod, name, READ_TABLES).then(parseListeners, () => undefined);
      if (listeners !== undefined) return void found.set(pod.metadata.uid, listeners);
    }
  };
  await unlessCancelled(signal, Promise.all(pods.map(read)));
  return found;
}
