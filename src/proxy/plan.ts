import type { ServicePort } from '../api/core/service-types.ts';
import { keyOf } from '../client/meta.ts';
import type { KubeObject } from '../schema/object.ts';
import { candidates, type TrafficPolicy } from './candidates.ts';
import { type Endpoint, endpointsOf } from './endpoints.ts';

export const SERVICE_NAME_LABEL = 'kubernetes.io/service-name';
/**
 * The proxy ignores a Service that has either of these labels. The first label assigns the Service to another proxy,
 * and the second marks the Service as headless.
 */
const NOT_OURS = ['service.kubernetes.io/service-proxy-name', 'service.kubernetes.io/headless'];
const DEFAULT_AFFINITY_S = 10_800;

export type Protocol = 'TCP' | 'UDP';

/** One address and port to listen on, and its endpoints. */
export interface ListenerPlan {
  /** Identifies the listener, for example `TCP 10.96.0.7:80`. */
  readonly id: string;
  readonly protocol: Protocol;
  readonly address: string;
  readonly port: number;
  /** Only pods and the host may use `cluster` addresses. Node ports accept any client. */
  readonly scope: 'cluster' | 'node';
  readonly policy: TrafficPolicy;
  /** Whether the choice of endpoint depends on the client's node or zone. */
  readonly placed: boolean;
  /** The session affinity timeout, counted from the client's last connection. 0 disables affinity. */
  readonly affinityMs: number;
  readonly endpoints: readonly Endpoint[];
}

/** The proxy's view of the host. */
export interface ProxyWorld {
  /** Whether a cluster IP is in this cluster's Service range. */
  serves(address: string): boolean;
  /** Nodes with real pods. */
  readonly nodes: ReadonlySet<string>;
  /** The address that node ports listen on. */
  readonly nodePortAddress: string;
  /** An extra address for node ports, used if pods or the host cannot reach `nodePortAddress`. Otherwise null. */
  readonly innerAddress: string | null;
  /** Services with a fixed endpoint and no EndpointSlice, by `namespace/name`. Used for the API server's Service. */
  readonly fixed: ReadonlyMap<string, { readonly address: string; readonly port: number }>;
}

/** Whether the proxy handles a Service. It skips headless and ExternalName Services. */
export function isProxied(service: KubeObject): boolean {
  const { type, clusterIP } = service.spec ?? {};
  if (type === 'ExternalName' || !clusterIP || clusterIP === 'None') return false;
  return !NOT_OURS.some((label) => service.metadata.labels?.[label] !== undefined);
}

/** Returns the Service's cluster IPs that were allocated from an earlier Service range. The proxy cannot serve them. */
export function strayAddresses(service: KubeObject, world: ProxyWorld): readonly string[] {
  return isProxied(service) ? addressesOf(service).filter((address) => !world.serves(address)) : [];
}

const addressesOf = ({ spec }: KubeObject): readonly string[] => spec.clusterIPs ?? [spec.clusterIP];

/**
 * Plans the listeners of a Service and their endpoints (upstream: pkg/proxy). A port without endpoints gets no
 * listener, so connections to it are refused.
 */
export function planService(
  service: KubeObject,
  slices: Iterable<KubeObject>,
  world: ProxyWorld,
): readonly ListenerPlan[] {
  if (!isProxied(service)) return [];
  const { spec } = service;
  const affinityMs =
    spec.sessionAffinity === 'ClientIP'
      ? (spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? DEFAULT_AFFINITY_S) * 1000
      : 0;
  const own = world.fixed.get(keyOf(service));
  const known = [...slices].filter((slice) => !NOT_OURS.some((label) => slice.metadata.labels?.[label] !== undefined));
  const plans: ListenerPlan[] = [];
  for (const port of (spec.ports ?? []) as readonly ServicePort[]) {
    const protocol = port.protocol ?? 'TCP';
    if (protocol !== 'TCP' && protocol !== 'UDP') continue;
    const endpoints =
      own === undefined
        ? endpointsOf({ name: port.name ?? '', protocol }, known, (node) => world.nodes.has(node))
        : [fixedEndpoint(own)];
    const listen = (scope: 'cluster' | 'node', address: string, number: number, policy: TrafficPolicy): void => {
      if (candidates(endpoints, policy, null).length === 0) return;
      const hinted = endpoints.some(({ forNodes, forZones }) => forNodes !== null || forZones !== null);
      const placed = policy === 'Local' || hinted;
      const id = `${protocol} ${address}:${number}`;
      plans.push({ id, protocol, address, port: number, scope, policy, placed, affinityMs, endpoints });
    };
    for (const address of addressesOf(service)) {
      if (world.serves(address)) listen('cluster', address, port.port, spec.internalTrafficPolicy ?? 'Cluster');
    }
    const { nodePort = 0 } = port;
    const { externalTrafficPolicy = 'Cluster' } = spec;
    if (nodePort === 0) continue;
    listen('node', world.nodePortAddress, nodePort, externalTrafficPolicy);
    if (world.innerAddress !== null) listen('cluster', world.innerAddress, nodePort, externalTrafficPolicy);
  }
  return plans;
}

export function fixedEndpoint(at: { readonly address: string; readonly port: number }): Endpoint {
  return { ...at, node: null, ready: true, draining: false, forZones: null, forNodes: null };
}
