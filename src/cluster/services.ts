import type { Clock } from '../base/clock.ts';
import type { EventBroadcaster } from '../client/events.ts';
import type { InformerFactory } from '../client/informer-factory.ts';
import { PODS, SERVICES } from '../client/resources.ts';
import type { Relays } from '../proxy/adapters/relays.ts';
import type { PolicyEnforcer } from '../proxy/policies/enforcer.ts';
import type { ServiceProxy } from '../proxy/service-proxy.ts';
import type { KubeObject } from '../schema/object.ts';
import type { Addresses } from './addresses.ts';
import { API_SERVICE } from './api-service.ts';
import type { ClusterOptions } from './options.ts';
import { nodeLabels } from './own-nodes.ts';
import type { ClusterNetwork } from './pod-network.ts';

interface ProxyParts {
  readonly options: ClusterOptions;
  /** The API server's port. */
  readonly port: number;
  readonly network: ClusterNetwork;
  readonly addresses: Addresses;
  readonly informers: InformerFactory;
  readonly clock: Clock;
  readonly events: EventBroadcaster;
  /** Null if NetworkPolicies are not enforced. */
  readonly policies: PolicyEnforcer | null;
  readonly relays: Relays;
}

const isApiService = ({ metadata }: KubeObject): boolean =>
  metadata.namespace === API_SERVICE.namespace && metadata.name === API_SERVICE.name;

/**
 * Loads and starts the Service proxy on demand: at the first Service with a cluster IP (other than `kubernetes`), or
 * the first scheduled pod.
 */
export function proxyServices(parts: ProxyParts): { stop(): Promise<void> } {
  const { informers, clock } = parts;
  let proxy: Promise<ServiceProxy> | null = null;
  const unsubscribers: (() => void)[] = [];
  const begin = (): void => {
    if (proxy !== null) return;
    proxy = startProxy(parts);
    // Unsubscribe later. This code runs inside an informer handler, and handlers must not be removed while they are
    // being called.
    clock.defer(() => {
      for (const stop of unsubscribers.splice(0)) stop();
    });
  };
  const service = (one: KubeObject): void => {
    const { clusterIP } = one.spec;
    if (clusterIP && clusterIP !== 'None' && !isApiService(one)) begin();
  };
  const pod = ({ spec }: KubeObject): void => {
    if (spec.nodeName) begin();
  };
  unsubscribers.push(
    informers.informer(SERVICES).on({ add: service, update: service }),
    informers.informer(PODS).on({ add: pod, update: pod }),
  );
  return {
    async stop() {
      for (const stop of unsubscribers.splice(0)) stop();
      (await proxy)?.stop();
    },
  };
}

async function startProxy(parts: ProxyParts): Promise<ServiceProxy> {
  const { options, port, network, addresses, informers, clock, events, policies } = parts;
  const [{ createServiceProxy }, { hostSockets }] = await Promise.all([
    import('../proxy/service-proxy.ts'),
    import('../proxy/adapters/sockets.ts'),
  ]);
  const prefix = network.serviceRange.split('.').slice(0, 2).join('.');
  const proxy = createServiceProxy({
    informers,
    clock,
    sockets: hostSockets(parts.relays),
    recorder: events.recorder({ component: 'kube-proxy' }),
    clients: (address) => network.pods.isInside(address),
    ...(policies === null ? {} : { allows: (connection) => policies.allows(connection) }),
    world: {
      serves: (address) => address.startsWith(`${prefix}.`),
      nodes: new Set(Array.from({ length: options.nodes }, (_, index) => nodeLabels(options, index).name)),
      nodePortAddress: options.host,
      innerAddress: addresses.inner,
      fixed: new Map([[`${API_SERVICE.namespace}/${API_SERVICE.name}`, { address: addresses.node, port }]]),
    },
  });
  await proxy.start();
  return proxy;
}
