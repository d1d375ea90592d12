// Finds the Services through which clients reach a database.
import { deniedConnection, type Endpoint } from '../../base/facts/network-policies.ts';
import { isReady, isTerminating } from '../../base/facts/pod-facts.ts';
import { selectedBy, targetPortOf } from '../../base/facts/service-facts.ts';
import type { Pod, Service } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import type { World } from '../../base/world.ts';

export interface Route {
  readonly service: string;
  /** The DNS name, which a pod's search path completes. */
  readonly host: string;
  /** Undefined for a headless Service. */
  readonly clusterIP: string | undefined;
  /** The port that clients connect to. */
  readonly port: number;
  /** All ports of the Service. */
  readonly ports: readonly number[];
  /** The members' port. */
  readonly targetPort: number;
  /** The Ready members behind the Service. */
  readonly backends: readonly Pod[];
  /** The Service also leads to pods that are not Ready, so a failure proves nothing. */
  readonly hasUnready: boolean;
}

export const isServing = (pod: Pod): boolean => isReady(pod) && !isTerminating(pod);

/** A Service without a selector has the endpoints that a failover manager gives it. */
function podsBehind(service: Service, members: readonly Pod[], world: World): readonly Pod[] {
  if (Object.keys(service.spec.selector ?? {}).length > 0)
    return selectedBy(service, world).filter((pod) => members.includes(pod));
  const addresses = world.observed.endpointSlices
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === service.metadata.name)
    .flatMap(({ endpoints }) => (endpoints ?? []).flatMap((each) => each.addresses));
  return members.filter(({ status }) => addresses.includes(status.podIP ?? ''));
}

/** The routes to the members, those with a cluster IP first. `usual` is the database's default port. */
export function routesTo(members: readonly Pod[], usual: number, world: World): readonly Route[] {
  const routes = world.observed.services.flatMap((service): readonly Route[] => {
    const pods = podsBehind(service, members, world);
    if (pods[0] === undefined) return [];
    const declared = pods[0].spec.containers.flatMap(({ ports = [] }) => ports);
    const { name = '', namespace } = service.metadata;
    const clusterIP = service.spec.clusterIP === 'None' ? undefined : service.spec.clusterIP;
    const ports = (service.spec.ports ?? []).map((each) => {
      const target = targetPortOf(each);
      const named = declared.find((port) => port.name === target)?.containerPort;
      return { port: each.port, targetPort: typeof target === 'number' ? target : named };
    });
    const implied = clusterIP === undefined && declared.some(({ containerPort }) => containerPort === usual);
    const { port, targetPort } =
      ports.find((each) => each.targetPort === usual) ??
      ports.find((each) => each.port === usual) ??
      (implied ? { port: usual, targetPort: usual } : {});
    if (port === undefined || targetPort === undefined) return [];
    return [
      {
        service: name,
        host: `${name}.${namespace}.svc`,
        clusterIP,
        port: clusterIP === undefined ? targetPort : port,
        ports: ports.map((each) => each.port),
        targetPort,
        backends: pods.filter(isServing),
        hasUnready: service.spec.publishNotReadyAddresses === true && !pods.every(isServing),
      },
    ];
  });
  return routes.toSorted((a, b) => Number(a.clusterIP === undefined) - Number(b.clusterIP === undefined));
}

export const endpointOf = ({ metadata, spec, status }: Pod): Endpoint => ({
  namespace: metadata.namespace ?? '',
  labels: metadata.labels,
  containers: spec.containers,
  ip: status.podIP,
});

export const policiesText = (names: readonly string[]): string => `NetworkPolicy ${listed([...new Set(names)])}`;

/** Names the NetworkPolicies that certainly deny a connection, if there are any. */
export function deniedBy(from: Pod, to: Pod, port: number, world: World): string | undefined {
  const denials = deniedConnection(world.observed.networkPolicies, endpointOf(from), endpointOf(to), { port });
  return denials.length === 0 ? undefined : policiesText(denials.flatMap(({ policies }) => policies));
}

/** Names the NetworkPolicies that close a member's port to every pod and address, if there are any. */
export function closedBy(to: Pod, port: number, world: World): string | undefined {
  const fromAnywhere = world.observed.networkPolicies.map((policy) => ({
    ...policy,
    spec: { ...policy.spec, ingress: policy.spec?.ingress?.map(({ ports }: { ports?: unknown }) => ({ ports })) },
  }));
  const denial = deniedConnection(fromAnywhere, endpointOf(to), endpointOf(to), { port }).find(
    ({ direction }) => direction === 'Ingress',
  );
  return denial && policiesText(denial.policies);
}
