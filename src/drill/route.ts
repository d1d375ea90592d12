// Which of the user's Services the client pods write to.
import { OperationError } from '../operations/base/context.ts';
import type { EndpointSlice, Pod, Service } from '../operations/base/observed.ts';
import { listed, namesOf } from '../operations/base/text.ts';

export interface Route {
  readonly service: string;
  /** A client moves on to the next host when one fails or is not the leader. */
  readonly hosts: readonly string[];
  readonly port: number;
}

export interface RouteInput {
  readonly services: readonly Service[];
  readonly slices: readonly EndpointSlice[];
  readonly members: readonly Pod[];
  /** The leader's pod name. Set only for databases in which one member takes all writes. */
  readonly leader: string | undefined;
  /** The port on which the members serve clients. */
  readonly port: number;
  /** The Service that the user asked for, as `NAME` or `NAME:PORT`. */
  readonly wanted: string | undefined;
}

interface Candidate {
  readonly service: Service;
  readonly port: number;
  readonly pods: readonly string[];
}

const POD_LABELS = ['statefulset.kubernetes.io/pod-name', 'apps.kubernetes.io/pod-index'];
const isHeadless = ({ spec }: Service): boolean => spec.clusterIP === 'None';
const isPinned = ({ service }: Candidate): boolean => POD_LABELS.some((key) => key in (service.spec.selector ?? {}));

function candidateOf(service: Service, { slices, members, port }: RouteInput): Candidate | undefined {
  const own = slices.filter(
    ({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === service.metadata.name,
  );
  const target = own.flatMap(({ ports }) => ports ?? []).find((each) => each.port === port);
  const served = service.spec.ports?.find(({ name = '' }) => target !== undefined && name === (target.name ?? ''));
  const addresses = own.flatMap(({ endpoints }) => endpoints ?? []).flatMap((endpoint) => endpoint.addresses ?? []);
  const pods = namesOf(members.filter(({ status }) => addresses.includes(status.podIP ?? '')));
  if (served === undefined || pods.length === 0) return undefined;
  return { service, pods, port: isHeadless(service) ? port : served.port };
}

const direct = ({ metadata: { name = '' } }: Service, port: number): Route => ({ service: name, hosts: [name], port });

/** A route that lists each member's DNS name in the headless Service, like a client with a multi-host address. */
function byMember({ members, services, port }: RouteInput, only?: string): Route | undefined {
  const headless = namesOf(services.filter(isHeadless));
  const named = members.filter(
    ({ spec }) => headless.includes(spec.subdomain ?? '') && spec.subdomain === (only ?? spec.subdomain),
  );
  const hosts = named.map(({ spec }) => `${spec.hostname}.${spec.subdomain}`);
  return named[0] && { service: named[0].spec.subdomain ?? '', hosts, port };
}

function wantedRoute(wanted: string, input: RouteInput): Route {
  const [name, port] = wanted.split(':');
  const service = input.services.find(({ metadata }) => metadata.name === name);
  if (service === undefined)
    throw new OperationError(`there is no Service "${name}". The Services are ${listed(namesOf(input.services), 8)}.`);
  if (port !== undefined) return byMember({ ...input, port: Number(port) }, name) ?? direct(service, Number(port));
  const { ports = [] } = service.spec;
  const found = candidateOf(service, input)?.port ?? (ports.find((each) => each.port === input.port) ?? ports[0])?.port;
  return byMember(input, name) ?? direct(service, found ?? input.port);
}

/**
 * Chooses the hosts that client pods write to. Unless the user named a Service, the order of preference is:
 * 1. a ClusterIP Service that selects only the leader
 * 2. the ClusterIP Service that selects the most members; if there is a leader, it must be among them
 * 3. a headless Service that selects only the leader
 * 4. the members' own DNS names
 *
 * Steps 1 and 3 apply only to a database with a single leader.
 */
export function chooseRoute(input: RouteInput): Route {
  const { services, leader, wanted, port } = input;
  if (wanted !== undefined) return wantedRoute(wanted, input);
  const all = services.flatMap((service) => candidateOf(service, input) ?? []);
  // Some charts have a separate Service for every pod. Skip those Services, because they do not follow a failover.
  // If only one Service selects a pod by name or index, keep it: it is probably how clients reach the leader.
  const candidates = all.filter(isPinned).length > 1 ? all.filter((each) => !isPinned(each)) : all;
  const writable = candidates.filter(({ pods }) => leader === undefined || pods.includes(leader));
  const proxied = writable.filter(({ service }) => !isHeadless(service));
  const onlyLeader = (each: Candidate): boolean => leader !== undefined && each.pods.length === 1;
  const chosen =
    proxied.find(onlyLeader) ??
    proxied.toSorted((a, b) => b.pods.length - a.pods.length)[0] ??
    writable.find(onlyLeader);
  const route = chosen === undefined ? byMember(input) : direct(chosen.service, chosen.port);
  if (route !== undefined) return route;
  throw new OperationError(
    `no Service leads to port ${port} of the members. Add one, or name one with --service NAME:PORT.`,
  );
}
