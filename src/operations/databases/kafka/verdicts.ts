import { unknown } from '../../base/fact.ts';
import { type DatabaseVerdict, soleCopiesOf, unless, type Writes } from '../../base/member-facts.ts';
import type { Reason } from '../../base/reason.ts';
import type { Report } from '../driver.ts';
import { type Node, nameOf, type Partition, type Replica } from './answers.ts';
import { KAFKA_REASONS as WHY } from './reasons.ts';

export interface Cluster {
  /** The members that responded, by pod name. */
  readonly nodes: ReadonlyMap<string, Node>;
  readonly quorum: readonly Replica[];
  /** The IDs of the registered brokers that respond. Set only with ZooKeeper, where there is no KRaft quorum. */
  readonly registered?: readonly number[];
  readonly partitions: readonly Partition[];
}

export const replicaOf = ({ quorum }: Cluster, id: number): Replica | undefined =>
  quorum.find((each) => each.id === id);

/**
 * Whether a node is alive and has recently caught up with the metadata log. The in-sync replica set (ISR) cannot show
 * this: a stopped node stays in the ISR until its session expires, whereas it stops fetching metadata at once.
 */
export function isCaughtUp(cluster: Cluster, id: number): boolean {
  if (cluster.registered) return cluster.registered.includes(id);
  const nodes = [...cluster.nodes.values()];
  const leader = nodes.find((node) => replicaOf(cluster, node.id)?.leads) ?? nodes[0];
  return (replicaOf(cluster, id)?.behindMs ?? Infinity) < (leader?.fetchTimeoutMs ?? 0);
}

/**
 * Returns the partition's `min.insync.replicas`, erring on the high side. For a topic without its own setting, Kafka
 * may report the default of whichever broker answered. Suppose it reports 1, and the brokers' defaults are 1 and 2. The
 * 1 may be just one broker's default, so this returns 2. A value that matches no default is returned as it is.
 */
function minimumOf({ minInSync }: Partition, { nodes }: Cluster): number {
  const configured = [...nodes.values()].filter((node) => node.isBroker).map((node) => node.minInSync);
  return configured.includes(minInSync ?? 1) ? Math.max(...configured) : (minInSync ?? 1);
}

/** The partition's replicas, without those that a reassignment is still adding. */
const settled = ({ replicas, adding }: Partition): readonly number[] => replicas.filter((id) => !adding.includes(id));

export function whyUnhealthy(node: Node, cluster: Cluster): Reason | null {
  const { id } = node;
  if (node.recovering) return WHY.KafkaLoadingLogs({ id });
  if (!node.listening) return WHY.KafkaNotListening({ id });
  if (!isCaughtUp(cluster, id))
    return node.usesZooKeeper ? WHY.KafkaNotRegistered({ id }) : WHY.KafkaMetadataBehind({ id });
  const behind = cluster.partitions.filter(
    (each) => each.leader !== null && settled(each).includes(id) && !each.inSync.includes(id),
  );
  return behind[0] ? WHY.KafkaOutOfSync({ partition: nameOf(behind[0]), count: behind.length }) : null;
}

function whyPartitionsNeed(id: number, cluster: Cluster): Reason | null {
  const alive = new Set(
    cluster.registered ?? cluster.quorum.map((each) => each.id).filter((each) => isCaughtUp(cluster, each)),
  );
  const held = cluster.partitions
    .filter((each) => settled(each).includes(id) || each.inSync.includes(id))
    .map((each) => ({
      partition: nameOf(each),
      replicas: settled(each).length,
      minimum: minimumOf(each, cluster),
      others: each.inSync.filter((other) => other !== id && alive.has(other)).length,
      own: each.inSync.includes(id) ? 1 : 0,
    }));
  const last = held.filter(({ replicas, others, own }) => replicas > 1 && own === 1 && others === 0);
  if (last[0]) return WHY.KafkaLastInSync({ partition: last[0].partition, count: last.length });
  // Find the partitions that have fewer than `min.insync.replicas` in-sync replicas on other brokers. They need this
  // broker even if its replica is out of sync, because that replica may be the first to catch up and restore writes.
  // `whyNoSpare` handles partitions that have no spare replica even when healthy.
  const short = held.filter(({ replicas, minimum, others }) => replicas > minimum && others < minimum);
  if (short[0] === undefined) return null;
  const { partition, minimum, others, own } = short[0];
  return WHY.KafkaMinInSync({ partition, inSync: others + own, minimum, count: short.length });
}

/**
 * Returns a reason if this broker holds a partition that has no more replicas than `min.insync.replicas`. Such a
 * partition is unwritable whenever one of its brokers restarts, so waiting does not help.
 */
function whyNoSpare(id: number, cluster: Cluster): Reason | null {
  const tight = cluster.partitions.filter(
    (each) => each.inSync.includes(id) && settled(each).length <= minimumOf(each, cluster),
  );
  const [first] = tight;
  if (first === undefined) return null;
  const sizes = { replicas: settled(first).length, minimum: minimumOf(first, cluster), count: tight.length };
  return WHY.KafkaNoSpareReplica({ partition: nameOf(first), ...sizes });
}

/**
 * Reports whether the partitions that this broker leads accept writes. A partition without a leader would appear in no
 * broker's report, so it is included in the report of the first member that responded.
 */
function writesOf(id: number, cluster: Cluster): Writes {
  const [speaker] = cluster.nodes.values();
  // Since 3.7, a broker caps `min.insync.replicas` at the replication factor.
  const required = (each: Partition): number => Math.min(minimumOf(each, cluster), settled(each).length);
  const refused = cluster.partitions.filter((each) =>
    each.leader === null ? id === speaker?.id : each.leader === id && each.inSync.length < required(each),
  );
  const [first] = refused;
  if (first === undefined) return { refusal: null };
  const sizes = {
    inSync: first.leader === null ? 0 : first.inSync.length,
    minimum: minimumOf(first, cluster),
    count: refused.length,
  };
  return { refusal: WHY.KafkaUnwritable({ partition: nameOf(first), ...sizes }) };
}

/**
 * Returns a reason if too few other voters have caught up to form a majority without this node. `voters` is the size of
 * the quorum.
 */
export function whyQuorumNeeds(id: number, cluster: Cluster, voters: number): Reason | null {
  const caughtUp = cluster.quorum.filter((each) => each.votes && each.id !== id && isCaughtUp(cluster, each.id)).length;
  // A quorum of one or two voters loses its majority in any restart, so waiting for a majority would never end. In such
  // a quorum, it is enough that all the other voters have caught up.
  const others = cluster.quorum.filter((each) => each.votes).length - 1;
  const needed = Math.floor(voters / 2) + 1;
  return caughtUp >= Math.min(needed, others) ? null : WHY.KafkaQuorumAtRisk({ voters, caughtUp, needed });
}

export function whyItStays(id: number, cluster: Cluster): Reason | null {
  const replica = replicaOf(cluster, id);
  if (replica?.votes && replica.directory === null) return WHY.KafkaStaticVoter({ id });
  const count = cluster.partitions.filter((each) => each.replicas.includes(id)).length;
  if (count > 0) return WHY.KafkaHoldsReplicas({ count });
  return replica?.votes ? WHY.KafkaStillVoter({ id }) : null;
}

/**
 * Returns why a pod that did not respond must not be removed, or null if it may be. Its Kafka node ID is unknown. So it
 * may be removed only if the pods that did respond account for every voter and replica.
 */
export function whyUnknownStays({ nodes, quorum, partitions }: Cluster): Reason | null {
  if (![...nodes.values()].some((node) => node.isBroker))
    return WHY.KafkaQueryFailed({ error: 'no broker is running' });
  const ids = new Set([
    ...quorum.filter((each) => each.votes).map((each) => each.id),
    ...partitions.flatMap((each) => each.replicas),
  ]);
  for (const { id } of nodes.values()) ids.delete(id);
  return ids.size === 0 ? null : WHY.KafkaUnknownNode({ ids: [...ids] });
}

function mayStop(id: number, cluster: Cluster, voters: number): DatabaseVerdict {
  const votes = replicaOf(cluster, id)?.votes === true;
  const why = whyPartitionsNeed(id, cluster) ?? (votes ? whyQuorumNeeds(id, cluster, voters) : null);
  if (why !== null) return unless(why);
  const downtime = votes && voters <= 2 ? WHY.KafkaSmallQuorum({ voters }) : whyNoSpare(id, cluster);
  return { ...unless(downtime), ...(downtime && { downtimeOnly: true }) };
}

/** Builds the part of a node's report that needs no query to the cluster. */
export const ownReport = ({ id, cluster, version, recovering }: Node): Report => ({
  identity: cluster === null ? unknown('meta.properties in its metadata directory has no cluster.id') : { id: cluster },
  id: String(id),
  version,
  recovering: recovering ? { value: true, why: WHY.KafkaLoadingLogs({ id }) } : { value: false },
});

/**
 * Builds a node's report. `role` is the node's role in the controller quorum, so a node that is only a broker has no
 * role.
 */
export function reportOf(node: Node, cluster: Cluster): Report {
  const { id } = node;
  const replica = replicaOf(cluster, id);
  const voters = cluster.quorum.filter((each) => each.votes).length;
  return {
    ...ownReport(node),
    ...(replica?.votes && { role: replica.leads ? 'leader' : 'follower', term: node.epoch, voters }),
    ...(replica && { lag: replica.lag }),
    healthy: unless(whyUnhealthy(node, cluster)),
    mayStop: mayStop(id, cluster, voters),
    mayLeave: unless(whyItStays(id, cluster)),
    writes: writesOf(id, cluster),
    soleCopies: soleCopiesOf(
      cluster.partitions.filter(({ inSync }) => inSync.join() === `${id}`).map((each) => `partition ${nameOf(each)}`),
    ),
  };
}

/**
 * Explains a failed query. Without an active controller, Kafka's tools time out and name no cause. So the controller is
 * reported as missing if the metadata log has stopped growing on every node.
 */
export function whyQueryFailed(nodes: readonly Node[], error: string): Reason {
  const stalls = nodes.flatMap(({ stalledSeconds }) => stalledSeconds ?? []);
  return nodes.length > 0 && stalls.length === nodes.length
    ? WHY.KafkaNoController({ seconds: Math.min(...stalls) })
    : WHY.KafkaQueryFailed({ error });
}
