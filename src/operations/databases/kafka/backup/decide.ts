// The decision logic for backing up and restoring Kafka. Its inputs are the reports that java/Main.java prints.
import type { MemberFacts } from '../../../base/member-facts.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { listed } from '../../../base/text.ts';
import type { CountRow } from '../../cluster-backup.ts';
import type { Node } from '../answers.ts';

/** This index is stored in backups, so later releases must be able to read it. */
export interface Index {
  /**
   * The source's topic IDs, which a restore uses to check that it is not connected to the source. In KRaft mode, the
   * cluster ID cannot show that, because a restored copy gets the same cluster ID from the manifests.
   */
  readonly topicIds: readonly string[];
  /**
   * The source's cluster ID, if the source uses ZooKeeper. A new ZooKeeper generates a new ID, so a restored broker
   * that reports this one is wrongly connected to the source's ZooKeeper.
   */
  readonly zooKeeperCluster?: string;
  readonly replicationFactor: number;
  /** The partitions whose offsets change in a restore. */
  readonly renumbered: readonly string[];
}

/** Selects the rows of one kind from a report, and returns the fields of each row. */
export const rows = (report: string, kind: string): readonly (readonly string[])[] =>
  report
    .split('\n')
    .map((line) => line.split('\t'))
    .flatMap(([first, ...fields]) => (first === kind ? [fields] : []));

export const names = (report: string, kind: string): readonly string[] => rows(report, kind).map(([name = '']) => name);

export interface Membership {
  readonly replicas: number;
  /** The members that responded. */
  readonly nodes: readonly Pick<Node, 'id' | 'cluster' | 'isBroker' | 'isController' | 'usesZooKeeper' | 'version'>[];
  readonly facts: readonly Pick<MemberFacts, 'voters'>[];
}

const LIST_ALL = 'List all its StatefulSets in one DataPolicy';

/**
 * Returns a reason if the members' roles rule out a backup. For example, every controller must be part of the backup.
 * Otherwise the restored brokers would connect to a controller of the source cluster.
 */
export function whyRolesUnfit({ nodes, facts, replicas }: Membership): string | null {
  if (new Set(nodes.flatMap(({ cluster }) => cluster ?? [])).size > 1) return 'the members have different cluster IDs';
  if (nodes.some(({ usesZooKeeper }) => usesZooKeeper))
    return nodes.every(({ usesZooKeeper }) => usesZooKeeper) ? null : 'a migration to KRaft is in progress';
  const down = Math.max(0, replicas - nodes.length);
  if (down === 0 && !nodes.some(({ isBroker }) => isBroker))
    return `the cluster's brokers are outside this backup. ${LIST_ALL}`;
  const controllers = nodes.filter(({ isController }) => isController).length;
  if (nodes.length > 0 && controllers === 0)
    return `no controller of the cluster is among the members that respond. ${LIST_ALL}`;
  return facts.every(({ voters }) => (voters ?? 0) <= controllers + down)
    ? null
    : `the cluster has controllers outside this backup. ${LIST_ALL}`;
}

/** The host names in a value of `zookeeper.connect`, such as `a:2181,b:2181/kafka`. */
export const zooKeeperHosts = (setting: string): readonly string[] =>
  (setting.replace(/\/.*/s, '').match(/[^\s,]+/g) ?? []).map((address) => address.replace(/:\d+$/, ''));

/**
 * Matches the releases before Kafka 3.1, which Confluent numbers 5.x to 7.0. Their libraries lack methods that the
 * backup program in java/ needs.
 */
const TOO_OLD = /^([0-256]\.|[37]\.0\.)/;

/**
 * Returns a reason if brokers that use ZooKeeper cannot be backed up. `store` is the name of ZooKeeper's StatefulSet,
 * if it was found.
 */
export function whyZooKeeperUnfit({ nodes }: Membership, store: string | undefined): string | null {
  const brokers = nodes.filter(({ usesZooKeeper }) => usesZooKeeper);
  if (brokers.length === 0) return null;
  if (brokers.some(({ version }) => TOO_OLD.test(version ?? '')))
    return 'an online backup needs Kafka 3.1 or later. Scale the brokers to zero and back them up with their ZooKeeper';
  return store === undefined ? 'no broker has reported its zookeeper.connect. Run the backup again' : null;
}

/** Explains why none of these members is a healthy broker. */
export function whyNoBroker(members: readonly Pick<MemberFacts, 'healthy' | 'silent'>[]): string {
  const reasons = members.flatMap(({ healthy, silent }) => healthy?.why?.message ?? silent ?? []);
  return reasons.some((reason) => /describeMetadataQuorum.*timed out/s.test(reason))
    ? 'no active controller responds, so the leaders of the partitions are unknown'
    : `no broker is healthy: ${listed([...new Set(reasons)])}`;
}

/**
 * Returns a reason if the backup would not cover the whole cluster. Every broker ID in the cluster's description must
 * belong to a member. A member that is down cannot report its ID, so one unmatched ID is tolerated for each such
 * member.
 */
export function whyNotWhole(description: string, { nodes, replicas }: Membership): string | null {
  const brokers = new Set([...names(description, 'broker'), ...names(description, 'holder')]);
  const others = [...brokers].filter((broker) => !nodes.some(({ id }) => `${id}` === broker));
  if (others.length > Math.max(0, replicas - nodes.length))
    return `the cluster has brokers outside this backup (${listed(others)}). ${LIST_ALL}. If those brokers were removed, reassign their partitions`;
  const offline = names(description, 'offline');
  return offline.length === 0 ? null : `the backup would be partial: there is no leader for ${listed(offline)}`;
}

/**
 * Returns the topics that have a partition directory on disk but are missing from the cluster's description. If the
 * login lacks permission for a topic, Kafka omits the topic without an error, and the backup would silently lack it.
 */
export function hiddenTopics(description: string, directories: readonly string[]): readonly string[] {
  const known = new Set(['__cluster_metadata', ...names(description, 'topic')]);
  return [...new Set(directories.flatMap((name) => /^(.+)-\d+$/.exec(name)?.[1] ?? []))].filter(
    (name) => !known.has(name),
  );
}

/**
 * Returns the brokers' advertised hosts that may point outside this cluster. `addresses` are the IP addresses of the
 * cluster's pods.
 */
export function foreignHosts(description: string, addresses: readonly string[], namespace: string): readonly string[] {
  const local = new RegExp(String.raw`^([a-z][\w-]*|.*\.${namespace}(\.svc(\..*)?)?)$`);
  return rows(description, 'broker').flatMap(([, host = '', address = '']) =>
    [...addresses, '127.0.0.1'].some((each) => each === address || each === host) || local.test(host) ? [] : host,
  );
}

/** Every topic has this ID while `inter.broker.protocol.version` is below 2.8. */
const NO_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAA';

/** Whether brokers with these cluster IDs and this description belong to the cluster that was backed up. */
export const isSource = (index: Index, clusters: readonly Node['cluster'][], description: string): boolean =>
  clusters.some((id) => id === index.zooKeeperCluster) ||
  rows(description, 'topic').some(([, id = '']) => id !== NO_TOPIC_ID && index.topicIds.includes(id));

export const indexOf = (report: string): Index => ({
  topicIds: rows(report, 'topic').map(([, id = '']) => id),
  replicationFactor: rows(report, 'topic').reduce((most, [, , replicas]) => Math.max(most, Number(replicas)), 1),
  renumbered: rows(report, 'partition').flatMap(([name = '', count, , end]) => (count === end ? [] : name)),
});

export const whyUnfit = ({ replicationFactor }: Index, _: StatefulSet, members: readonly string[]): string | null =>
  replicationFactor > members.length ? `the backup's topics need at least ${replicationFactor} brokers` : null;

/**
 * Returns the record count of each partition.
 * @param isCleaned true if retention or compaction may already have deleted restored records. That is possible in any
 * restore except a test. The end offset then serves as the count, because a restore numbers the records from 0.
 */
export const countsOf = (report: string, isCleaned: boolean): readonly CountRow[] => [
  ...rows(report, 'partition').map(([name = '', count = '', checksum = '', end = '']) =>
    isCleaned && count !== end ? [name, end] : [name, count, count, 'exact', checksum],
  ),
  ...names(report, 'unread').map((name) => [name, '-', '0', 'unread']),
];
