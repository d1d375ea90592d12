// The one check that decides whether an operation is complete. It compares the database, as its clients see it, with
// how the operation found it.

import { setNameOf } from '../base/facts/owner.ts';
import { isReady, isTerminating } from '../base/facts/pod-facts.ts';
import { selects } from '../base/facts/selects.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Pod, Service } from '../base/observed.ts';
import { MANAGED } from '../databases/day-two.ts';
import { commitProblems } from '../members/assess.ts';
import { isPartlyReadOnly, whyBroken, whyNotWritable, whySplit } from '../members/health.ts';
import { whyDataLost } from '../members/history.ts';
import { allContainers, judgePort, type Listeners, portNumber } from './listeners.ts';

export interface DatabaseState {
  /** The members of all the database's StatefulSets. */
  readonly members: readonly { readonly name: string; readonly pod: Pod | null }[];
  /** Undefined without a profile. Null if no member is running. */
  readonly data: SetDataFacts | null | undefined;
  readonly services: readonly Service[];
  readonly listeners?: Listeners;
}

/** A port of a Service that a member was seen to listen on. */
interface OpenPort {
  readonly service: string;
  readonly port: number;
  /** False if only some of the Service's members listen, as with an active server and its standbys. */
  readonly isOnAll: boolean;
  /** The containers that may have opened it. */
  readonly containers: readonly string[];
}

/** What works. A change records it in its journal, so later releases must be able to read it. */
export interface Standing {
  /** The members that are Ready, and lead or replicate. */
  readonly members: readonly string[];
  readonly acceptsWrites: boolean;
  /** No leader waits for a synchronous replica that it lacks. */
  readonly commits?: boolean;
  /** The leader's databases that are read-only. */
  readonly readOnly?: readonly string[];
  /** The StatefulSets of the database. */
  readonly sets?: readonly string[];
  /** The Services that have a member as an endpoint. */
  readonly services: readonly string[];
  readonly ports?: readonly OpenPort[];
}

const isServing = (pod: Pod | null): pod is Pod => pod !== null && isReady(pod) && !isTerminating(pod);

function whyUnsound(
  { name, pod }: DatabaseState['members'][number],
  { data }: Pick<DatabaseState, 'data'>,
): string | undefined {
  if (!isServing(pod)) return `${name} is not Ready`;
  if (data === undefined) return undefined;
  const report = data?.members.find((each) => each.name === name);
  return data && report ? whyBroken(report, data)?.message : `${name} does not answer as a member of this database`;
}

function readOnlyIn({ writes }: MemberFacts): readonly string[] {
  const databases = writes?.known ? writes.value.refusal?.params.databases : undefined;
  return Array.isArray(databases) ? databases : [];
}

const isDefault = (name: string): boolean => MANAGED.some(({ defaultDatabase }) => defaultDatabase === name);

/** An application may keep its data in the server's default database, beside a read-only archive. */
const takesSomeWrites = (member: MemberFacts): boolean =>
  isPartlyReadOnly(member) || (readOnlyIn(member).length > 0 && !readOnlyIn(member).some(isDefault));

const leadersIn = ({ data }: DatabaseState): readonly MemberFacts[] =>
  data?.members.filter(({ role }) => role === 'leader') ?? [];

/** Why the leader is not the one that clients had: it has more read-only databases, or belongs to another database. */
function whyOtherLeader({ readOnly, sets, acceptsWrites }: Standing, state: DatabaseState): string | undefined {
  const leaders = leadersIn(state);
  if (!acceptsWrites || leaders.length !== 1) return undefined;
  const leader = leaders[0]!;
  if (readOnly && readOnlyIn(leader).some((name) => !readOnly.includes(name))) return whyNotWritable(leader)?.message;
  if (sets && !sets.includes(setNameOf(leader.name)))
    return `its members now replicate from ${leader.name}, which was not part of this database`;
  return undefined;
}

function whyNoWrites({ data }: DatabaseState): string | undefined {
  if (data === undefined) return undefined;
  const writers = data?.members.filter(({ role }) => (data.verdicts ? role !== 'follower' : role === 'leader')) ?? [];
  if (data === null || (writers.length === 0 && !data.verdicts)) return 'there is no leader';
  const refusals = writers.flatMap((each) => (takesSomeWrites(each) ? [] : (whyNotWritable(each) ?? [])));
  return (whySplit(data) ?? refusals[0])?.message;
}

const whyNoCommits = (state: DatabaseState): string | undefined =>
  leadersIn(state)
    .flatMap(commitProblems)
    .find(({ severity }) => severity === 'blocking')?.why.message;

const selectsMember = ({ spec: { selector } }: Service, labels: Pod['metadata']['labels']): boolean =>
  Object.keys(selector ?? {}).length > 0 && selects({ matchLabels: selector ?? {} }, labels);

const endpointsOf = (service: Service, { members }: DatabaseState): readonly Pod[] =>
  members.flatMap(({ pod }) => (isServing(pod) && selectsMember(service, pod.metadata.labels) ? [pod] : []));

const reaches = (service: Service, state: DatabaseState): boolean => endpointsOf(service, state).length > 0;

/** Each way from a TCP port of a Service to a member. */
const routesOf = (state: DatabaseState) =>
  state.services.flatMap((service) =>
    (service.spec.ports ?? [])
      .filter(({ protocol = 'TCP' }) => protocol === 'TCP')
      .flatMap(({ port, targetPort }) =>
        endpointsOf(service, state).map((pod) => {
          const target = targetPort || port;
          const verdict = judgePort(pod, target, state.listeners?.get(pod.metadata.uid));
          return { service: service.metadata.name ?? '', port, target, pod, verdict };
        }),
      ),
  );

type Route = ReturnType<typeof routesOf>[number];

const isClosed = ({ verdict }: Route): boolean => verdict === 'closed';
const isOpen = ({ verdict }: Route): boolean => verdict === 'open';

const through = ({ service, port }: Route | OpenPort, routes: readonly Route[]): readonly Route[] =>
  routes.filter((each) => each.service === service && each.port === port);

const describeClosed = ({ service, pod, target }: Route): string =>
  `clients of Service ${service} cannot connect, because ${pod.metadata.name} does not listen on port ${portNumber(pod, target) ?? target} of its pod's address`;

/** The pods whose `listeners` matter. */
export const podsBehindServices = (state: DatabaseState): readonly Pod[] => [
  ...new Set(routesOf(state).map(({ pod }) => pod)),
];

function ownersOf({ pod, target }: Route): readonly string[] {
  const declaring = allContainers(pod).filter(({ ports }) =>
    ports?.some(({ containerPort }) => containerPort === portNumber(pod, target)),
  );
  return (declaring.length > 0 ? declaring : pod.spec.containers).map(({ name }) => name);
}

const openPortsOf = (routes: readonly Route[]): readonly OpenPort[] =>
  routes
    .filter((route) => route === through(route, routes).find(isOpen))
    .map((route) => ({
      service: route.service,
      port: route.port,
      isOnAll: !through(route, routes).some(isClosed),
      containers: ownersOf(route),
    }));

/** A port does not count if the user has removed its container, such as a metrics exporter. */
export function whyPortClosed({ ports = [], members }: Standing, state: DatabaseState): string | undefined {
  const all = routesOf(state);
  const [closed] = ports.flatMap((port) => {
    const routes = through(port, all).filter(({ pod }) =>
      port.containers.every((owner) => allContainers(pod).some(({ name }) => name === owner)),
    );
    if (routes.every(isClosed)) return routes;
    return routes.filter((each) => port.isOnAll && isClosed(each) && members.includes(each.pod.metadata.name ?? ''));
  });
  return closed && describeClosed(closed);
}

/** Warnings for the ports that were open, and that are not seen to be open on any member now. */
export const unconfirmedPorts = ({ ports = [] }: Standing, state: DatabaseState): readonly string[] =>
  ports.flatMap((port) => {
    const routes = through(port, routesOf(state));
    if (routes.length === 0 || routes.some(isOpen)) return [];
    return routes.every(isClosed)
      ? describeClosed(routes[0]!)
      : `it is not known whether Service ${port.service} still reaches a server on port ${port.port}`;
  });

/** Warnings for the Services whose members listen on none of their ports. */
export function closedServices(state: DatabaseState): readonly string[] {
  return state.services.flatMap((service) => {
    const routes = routesOf({ ...state, services: [service] });
    return routes.length > 0 && routes.every(isClosed) ? describeClosed(routes[0]!) : [];
  });
}

/** Why no Service leads to the database, although its workload names one that has a selector. */
export function whyUnreachable(serviceName: string | undefined, state: DatabaseState): string | undefined {
  const governing = state.services.find(({ metadata }) => metadata.name === serviceName);
  const hasSelector = Object.keys(governing?.spec.selector ?? {}).length > 0;
  if (!hasSelector || state.services.some((each) => reaches(each, state))) return undefined;
  return `neither Service ${serviceName} nor any other selects the database's pods. Apply the Services that belong to them`;
}

const namesOf = (services: readonly Service[]): readonly string[] =>
  services.map(({ metadata }) => metadata.name ?? '');

export const standingOf = (state: DatabaseState): Standing => ({
  members: state.members.filter((each) => whyUnsound(each, state) === undefined).map(({ name }) => name),
  acceptsWrites: whyNoWrites(state) === undefined,
  commits: whyNoCommits(state) === undefined,
  readOnly: leadersIn(state).flatMap(readOnlyIn),
  sets: [...new Set([...state.members, ...leadersIn(state)].map(({ name }) => setNameOf(name)))],
  services: namesOf(state.services.filter((each) => reaches(each, state))),
  ports: openPortsOf(routesOf(state)),
});

/** Adds the members that have recovered since `before` was read. An operation must not break those either. */
export function withRecovered(before: Standing, state: Omit<DatabaseState, 'services'>): Standing {
  const recovered = state.members.filter(
    (each) => !before.members.includes(each.name) && whyUnsound(each, state) === undefined,
  );
  return { ...before, members: [...before.members, ...recovered.map(({ name }) => name)] };
}

/** Why the database falls short of `expected`, or undefined. Members and Services that the user removed do not count. */
export function whyIncomplete(expected: Standing, state: DatabaseState): string | undefined {
  const members = state.members.filter(({ name }) => expected.members.includes(name));
  const cutOff = namesOf(state.services.filter((each) => !reaches(each, state))).find((name) =>
    expected.services.includes(name),
  );
  return (
    (state.data ? whyDataLost(state.data)?.message : undefined) ??
    members.flatMap((each) => whyUnsound(each, state) ?? [])[0] ??
    (expected.acceptsWrites ? whyNoWrites(state) : undefined) ??
    (expected.commits ? whyNoCommits(state) : undefined) ??
    whyOtherLeader(expected, state) ??
    (cutOff && `Service ${cutOff} no longer reaches a member`) ??
    whyPortClosed(expected, state)
  );
}

/** The standing of a database with nothing wrong, apart from its Services. */
export const wholeStanding = ({ members }: DatabaseState): Standing => ({
  members: members.map(({ name }) => name),
  acceptsWrites: true,
  services: [],
});
