import { type DatabaseVerdict, type SoleCopies, soleCopiesOf, type Writes } from '../../base/member-facts.ts';
import type { Reason } from '../../base/reason.ts';
import { type Broker, type Cluster, type Group, groupsOn, type Replica, replicaOn } from './cluster.ts';
import { queue, why } from './reasons.ts';

const named = ({ vhost, name }: Group) => ({ vhost, queue: name });
const isInSync = ({ state, lag }: Replica, { maxLag }: Cluster): boolean =>
  (state === 'leader' || state === 'follower') && lag != null && lag <= maxLag;
const votersOf = ({ replicas }: Group): readonly Replica[] => replicas.filter(({ voter }) => voter !== false);
const replicated = (node: string, cluster: Cluster) => groupsOn(node, cluster).filter(({ kind }) => kind !== 'classic');

export function whyRecovering({ node, booting }: Broker, cluster: Cluster): Reason | undefined {
  if (booting) return why.BrokerBooting({});
  const group = replicated(node, cluster).find((each) =>
    /^(recover|receive_snapshot)/.test(replicaOn(node, each)!.state),
  );
  return group && why.QueueReplicaRecovering(named(group));
}

export function whyUnhealthy(broker: Broker, cluster: Cluster): Reason | undefined {
  if (broker.booting) return why.BrokerBooting({});
  if (!broker.running) return why.BrokerStopped({});
  if (broker.maintenance) return why.InMaintenance({});
  for (const group of replicated(broker.node, cluster)) {
    const replica = replicaOn(broker.node, group)!;
    // A replica that is out of sync makes its node unhealthy, with two exceptions:
    // - The replica is new, so it is still catching up and does not vote yet.
    // - Its Raft group has no leader, and the replica is not replaying its own log (state `recover`).
    if (replica.voter === false || isInSync(replica, cluster)) continue;
    if (!group.replicas.some(({ state }) => state === 'leader') && replica.state !== 'recover') continue;
    return replica.state === 'follower'
      ? why.QueueReplicaBehind({ ...named(group), entries: replica.lag ?? null })
      : why.QueueReplicaDown({ ...named(group), state: replica.state });
  }
  return undefined;
}

function whyCritical(node: string, group: Group, cluster: Cluster): Reason | undefined {
  const voters = votersOf(group);
  const left = voters.filter((replica) => replica.node !== node && isInSync(replica, cluster)).length;
  return left * 2 > voters.length ? undefined : why.QuorumCritical({ ...named(group), left, replicas: voters.length });
}

function whyClassic(node: string, cluster: Cluster): Reason | undefined {
  const queues = groupsOn(node, cluster).filter(({ kind }) => kind === 'classic');
  return queues[0] && why.HostsClassicQueue({ ...named(queues[0]), queues: queues.length });
}

export function mayStop({ node }: Broker, cluster: Cluster): DatabaseVerdict {
  const critical = replicated(node, cluster).filter((group) => whyCritical(node, group, cluster) !== undefined);
  // If several Raft groups would lose their majority, report a group with at least three voters first. Such a group can
  // spare this node once its other replicas are in sync, so it is worth waiting. A smaller group loses its majority in
  // every restart, so waiting does not help.
  const degraded = critical.find((group) => votersOf(group).length >= 3);
  const group = degraded ?? critical[0];
  // Object to a restart during a disk alarm. A full disk can damage a node's Raft log, and the damage shows only when
  // the node next starts.
  const full = cluster.alarms.filter(({ resource }) => resource === 'disk').map((each) => each.node);
  if (full[0] !== undefined) return { value: false, why: why.DiskAlarm({ node: full[0] }), downtimeOnly: false };
  const objection = group === undefined ? whyClassic(node, cluster) : whyCritical(node, group, cluster);
  return objection === undefined
    ? { value: true }
    : { value: false, why: objection, downtimeOnly: degraded === undefined };
}

export function writesOf({ node, running }: Broker, cluster: Cluster): Writes {
  const alarm = cluster.alarms.find((each) => each.node === node);
  if (alarm !== undefined) return { refusal: why.ResourceAlarm({ resource: alarm.resource }) };
  const down = groupsOn(node, cluster).find(({ kind, replicas }) =>
    kind === 'classic' ? !running : !replicas.some(({ state }) => state === 'leader'),
  );
  return { refusal: down === undefined ? null : why.QueueWithoutLeader(named(down)) };
}

export const soleCopiesOn = ({ node }: Broker, cluster: Cluster): SoleCopies =>
  soleCopiesOf(
    groupsOn(node, cluster)
      .filter(({ kind, replicas }) => kind !== 'internal' && replicas.length === 1)
      .map((group) => queue(named(group))),
  );

/**
 * Why a RabbitMQ node cannot leave the cluster even after `planDrain` has moved its queue replicas away:
 * - It hosts a classic queue, which is not replicated and cannot be moved.
 * - An internal Raft group would lose its majority. The node is removed from those groups only after its pod is gone.
 */
function whyStuck(node: string, cluster: Cluster): Reason | undefined {
  const internal = groupsOn(node, cluster).filter(({ kind }) => kind === 'internal');
  return whyClassic(node, cluster) ?? internal.flatMap((group) => whyCritical(node, group, cluster) ?? [])[0];
}

const queuesOn = (node: string, cluster: Cluster) =>
  replicated(node, cluster).filter(({ kind }) => kind !== 'internal');

export function whyNotLeave({ node, running, maintenance }: Broker, cluster: Cluster): Reason | undefined {
  const { length: queues } = queuesOn(node, cluster);
  if (queues > 0) return why.HostsReplicas({ queues });
  return whyStuck(node, cluster) ?? (running && !maintenance ? why.NotInMaintenance({}) : undefined);
}

/**
 * Finds a RabbitMQ node that is unreachable but still has queues. This is the fallback for a leaving pod whose name
 * matches no RabbitMQ node: profile.ts assumes that the unreachable node belongs to that pod.
 */
export const strayIn = (cluster: Cluster): Broker | undefined =>
  cluster.nodes.find(
    ({ node, version }) => version === undefined && groupsOn(node, cluster).some(({ kind }) => kind !== 'internal'),
  );

interface Change extends Pick<Group, 'kind' | 'vhost' | 'name'> {
  readonly change: 'add' | 'delete';
  readonly node: string;
}

/**
 * Plans the next changes that move a node's replicas away, or explains why that is impossible. For each queue:
 * 1. Add replicas on the remaining nodes, up to the queue's declared replica count.
 * 2. Wait until those replicas are in sync.
 * 3. Delete the replica on the leaving node.
 */
export function planDrain(
  node: string,
  leaving: readonly string[],
  cluster: Cluster,
): { readonly changes: readonly Change[]; readonly blocked?: Reason } {
  const stuck = whyStuck(node, cluster);
  if (stuck !== undefined) return { changes: [], blocked: stuck };
  const remaining = cluster.nodes.filter((each) => each.node !== node && !leaving.includes(each.node));
  const load = new Map(
    remaining
      .filter((each) => each.running && !each.maintenance)
      .map((each) => [each.node, groupsOn(each.node, cluster).length]),
  );
  const changes: Change[] = [];
  for (const group of queuesOn(node, cluster)) {
    const { kind, vhost, name, size } = group;
    const kept = group.replicas.filter((replica) => remaining.some((each) => each.node === replica.node));
    if (!kept.every((replica) => replica.voter !== false && isInSync(replica, cluster))) continue;
    if (kept.length >= Math.max(1, size)) {
      changes.push({ change: 'delete', kind, vhost, name, node });
      continue;
    }
    const [target] = [...load].filter(([each]) => replicaOn(each, group) === undefined).toSorted((a, b) => a[1] - b[1]);
    if (target === undefined || remaining.length < size)
      return {
        changes: [],
        blocked: why.NoNodeForReplica({ ...named(group), replicas: size, nodes: remaining.length }),
      };
    load.set(target[0], target[1] + 1);
    changes.push({ change: 'add', kind, vhost, name, node: target[0] });
  }
  return { changes };
}
