// Finds servers with other data behind a database's Services. Admission cannot see a bare pod, a new label or selector,
// or what a script does.

import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isReady, isTerminating } from '../../base/facts/pod-facts.ts';
import type { Notice, SetDataFacts } from '../../base/member-facts.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { trouble } from '../../members/reasons.ts';
import { containerFor } from '../../members/select.ts';
import type { DatabaseClient } from '../database-client.ts';
import type { PolicyTarget } from '../reader.ts';
import { servesClientsOf, servicesIn } from './reach.ts';
import { engineOf, protocolOf, startsAsLeader, storesData } from './traits.ts';

const MAX_QUERIED = 5;

const asWorkload = ({ metadata: { namespace, name }, spec }: Pod): StatefulSet =>
  ({ metadata: { namespace, name }, spec: { replicas: 0, template: { spec } } }) as StatefulSet;

/** False for a pooler, and for a client that has the database's image. */
function runsServerLike(set: StatefulSet, pod: Pod): boolean {
  const workload = asWorkload(pod);
  const ours = engineOf(set);
  const its = engineOf(workload);
  const container = containerFor(workload, undefined);
  if (ours === undefined || its === undefined || container === undefined) return false;
  return protocolOf(ours) === protocolOf(its) && storesData(workload, container);
}

/** The serving pods that a Service selects beside the members, with the name of that Service. */
async function strangersOf(
  { client }: DatabaseClient,
  { set, namespace }: PolicyTarget['snapshot']['facts'],
  leader: Pod,
  data: SetDataFacts,
): Promise<readonly (readonly [string, Pod])[]> {
  const services = (await servicesIn(client, namespace)).filter((each) =>
    servesClientsOf(each, set, leader.metadata.labels),
  );
  const found = new Map<string, readonly [string, Pod]>();
  for (const { metadata, spec } of services) {
    const labelSelector = Object.entries(spec.selector)
      .map(([key, value]) => `${key}=${value}`)
      .join();
    const { items } = await client.list<KubeObject>({ ...PODS, namespace }, { labelSelector });
    for (const pod of items as unknown as readonly Pod[]) {
      const isMember = data.members.some(({ name }) => name === pod.metadata.name);
      if (!isMember && isReady(pod) && !isTerminating(pod) && runsServerLike(set, pod))
        found.set(pod.metadata.name ?? '', [metadata.name ?? '', pod]);
    }
  }
  return [...found.values()].slice(0, MAX_QUERIED);
}

/** Adds a notice to the leader's report for each such server. It makes the database unhealthy, and holds no restart. */
export async function withStrangers(
  database: DatabaseClient,
  target: PolicyTarget,
  data: SetDataFacts,
): Promise<SetDataFacts> {
  const { facts, profile } = target.snapshot;
  const leader = data.members.find(({ role }) => role === 'leader');
  const leaderPod = target.pods.find(({ metadata }) => metadata.name === leader?.name);
  if (leaderPod === undefined || !startsAsLeader(profile) || data.declaredIndependent) return data;
  const notices: Notice[] = [];
  for (const [name, pod] of await strangersOf(database, facts, leaderPod, data)) {
    const role = await database.roleOf(target, asWorkload(pod), pod);
    const params = { name, member: pod.metadata.name ?? '' };
    if (role === 'leader') notices.push({ severity: 'blocking', why: trouble.ServiceReachesOtherData(params) });
    else if (role === null) notices.push({ severity: 'warning', why: trouble.ServiceReachesUnknownData(params) });
  }
  if (notices.length === 0) return data;
  const members = data.members.map((each) =>
    each === leader ? { ...each, notices: [...notices, ...(each.notices ?? [])] } : each,
  );
  return { ...data, members };
}
