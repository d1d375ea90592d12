import { isFinished } from '../api/shared/pod-state.ts';
import type { KubeObject } from '../schema/object.ts';
import { fixedEndpoint, type ListenerPlan, type ProxyWorld } from './plan.ts';

interface HostPort {
  readonly hostPort?: number;
  readonly hostIP?: string;
  readonly containerPort: number;
  readonly protocol?: string;
}

/**
 * Plans the listeners for a pod's `hostPort`s, once the pod has an IP. They listen on the same addresses as node ports.
 * `hostIP` can select one of those addresses. Any other `hostIP` gets no listener, so that a pod cannot expose the host
 * on additional addresses.
 */
export function planHostPorts(pod: KubeObject, world: ProxyWorld): readonly ListenerPlan[] {
  const { spec, status } = pod;
  if (isFinished(pod) || !status?.podIP || spec.hostNetwork === true || !world.nodes.has(spec.nodeName)) return [];
  const containers = [...spec.containers, ...(spec.initContainers ?? [])] as readonly { ports?: readonly HostPort[] }[];
  const plans: ListenerPlan[] = [];
  for (const { hostPort = 0, hostIP = '', containerPort, protocol = 'TCP' } of containers.flatMap(
    (c) => c.ports ?? [],
  )) {
    if (hostPort === 0 || (protocol !== 'TCP' && protocol !== 'UDP')) continue;
    const places = [
      [world.nodePortAddress, 'node'],
      [world.innerAddress, 'cluster'],
    ] as const;
    for (const [address, scope] of places) {
      if (address === null || !['', '0.0.0.0', address].includes(hostIP)) continue;
      plans.push({
        id: `${protocol} ${address}:${hostPort}`,
        protocol,
        address,
        port: hostPort,
        scope,
        policy: 'Cluster',
        placed: false,
        affinityMs: 0,
        endpoints: [fixedEndpoint({ address: status.podIP, port: containerPort })],
      });
    }
  }
  return plans;
}
