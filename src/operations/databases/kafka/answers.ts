// Parses what Kafka's tools and our scripts print.

/** The facts about one server that are read from its configuration and its process. */
export interface Node {
  readonly id: number;
  /** The cluster ID that the node's storage was formatted with. */
  readonly cluster: string | null;
  readonly isBroker: boolean;
  readonly isController: boolean;
  readonly usesZooKeeper: boolean;
  readonly rack: string;
  /** The value of `min.insync.replicas` in the node's static configuration. */
  readonly minInSync: number;
  readonly fetchTimeoutMs: number;
  /** True if the node adds itself to the quorum whenever it is not a voter. */
  readonly joinsQuorum: boolean;
  readonly epoch: number | null;
  /**
   * The number of seconds for which this node's metadata log has been stalled, or null if it is not stalled. A healthy
   * log grows even in an idle cluster, because the active controller appends a record at a fixed interval.
   */
  readonly stalledSeconds: number | null;
  readonly version: string | null;
  readonly recovering: boolean;
  readonly listening: boolean;
}

const STALL_MS = 15_000;

export function parseNode(text: string): Node {
  const field = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(text)?.[1] ?? '';
  if (!/^\d+$/.test(field('id'))) throw new Error('the server configuration has no numeric node.id');
  const [age, idleMs] = [Number(field('metadataAge')), Number(field('idleInterval') || 500)];
  return {
    id: Number(field('id')),
    stalledSeconds: idleMs > 0 && age * 1000 > idleMs + STALL_MS ? age : null,
    cluster: field('cluster') || null,
    isBroker: field('roles').includes('broker'),
    isController: field('roles').includes('controller'),
    usesZooKeeper: field('roles').includes('zookeeper'),
    rack: field('rack'),
    minInSync: Number(field('minInSync')) || 1,
    fetchTimeoutMs: Number(field('fetchTimeout')) || 2000,
    joinsQuorum: field('autoJoin').toLowerCase() === 'true',
    epoch: field('epoch') === '' ? null : Number(field('epoch')),
    version: field('version') || null,
    recovering: Number(field('recovering')) > 0,
    listening: field('listening') === 'true',
  };
}

/** One node's replica of the metadata log. Brokers replicate the log as observers, without a vote. */
export interface Replica {
  readonly id: number;
  /** The ID of the replica's metadata directory. Null in a static quorum. */
  readonly directory: string | null;
  readonly votes: boolean;
  readonly leads: boolean;
  readonly lag: number;
  /**
   * The time since this replica was last caught up, measured when the leader answered. Null if the replica has never
   * caught up with the current leader.
   */
  readonly behindMs: number | null;
}

const NO_DIRECTORY = 'AAAAAAAAAAAAAAAAAAAAAA';

/** Parses `kafka-metadata-quorum.sh describe --replication`. Voters come first. */
export function parseQuorum(text: string): readonly Replica[] {
  const lines = text.split('\n').map((line) => line.trim().split(/\s+/));
  const columns = lines.find(([first]) => first === 'NodeId') ?? [];
  const rows = lines
    .filter((cells) => cells.length === columns.length && /^\d+$/.test(cells[0] ?? ''))
    .map((cells) => Object.fromEntries(columns.map((name, index) => [name, cells[index]])));
  const leader = rows.find((row) => row.Status === 'Leader');
  if (leader === undefined) throw new Error('the controller quorum reports no leader');
  return rows
    .map((row) => ({
      id: Number(row.NodeId),
      directory: row.DirectoryId === NO_DIRECTORY ? null : (row.DirectoryId ?? null),
      votes: row.Status !== 'Observer',
      leads: row === leader,
      lag: Number(row.Lag),
      behindMs:
        Number(row.LastCaughtUpTimestamp) > 0
          ? Number(leader.LastCaughtUpTimestamp) - Number(row.LastCaughtUpTimestamp)
          : null,
    }))
    .toSorted((a, b) => Number(b.votes) - Number(a.votes) || (a.behindMs ?? 1e15) - (b.behindMs ?? 1e15));
}

/** The IDs of the registered brokers that answered `kafka-broker-api-versions.sh`. */
export function parseBrokers(text: string): readonly number[] {
  const ids = [...text.matchAll(/^\S+ \(id: (\d+) .*\) -> \($/gm)].map(([, id]) => Number(id));
  if (ids.length === 0) throw new Error('no registered broker responds');
  return ids;
}

export interface Partition {
  readonly topic: string;
  readonly topicId: string;
  readonly index: number;
  readonly leader: number | null;
  /** During a reassignment, this includes both the old and the new replicas. */
  readonly replicas: readonly number[];
  readonly inSync: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  /** Null if `min.insync.replicas` is not set on the topic, on the cluster, or on the broker that answered. */
  readonly minInSync: number | null;
}

export const nameOf = ({ topic, index }: Pick<Partition, 'topic' | 'index'>): string => `${topic}-${index}`;

/** Parses `kafka-topics.sh --describe`, which includes internal topics. A missing partition is an error. */
export function parsePartitions(text: string): readonly Partition[] {
  const partitions: Partition[] = [];
  const topics = new Map<string, { readonly topicId: string; readonly minInSync: number | null }>();
  let expected = 0;
  for (const line of text.split('\n')) {
    const field = (name: string): string | undefined =>
      new RegExp(`(?:^|\\t)${name}: ?([^\\t]*)`).exec(line)?.[1]?.trim();
    const ids = (name: string): number[] => field(name)?.match(/\d+/g)?.map(Number) ?? [];
    const topic = field('Topic');
    if (topic === undefined) continue;
    if (field('PartitionCount') !== undefined) {
      const minimum = /(?:^|,)min\.insync\.replicas=(\d+)/.exec(field('Configs') ?? '')?.[1];
      topics.set(topic, { topicId: field('TopicId') ?? '', minInSync: minimum === undefined ? null : Number(minimum) });
      expected += Number(field('PartitionCount'));
      continue;
    }
    const settings = topics.get(topic);
    if (settings === undefined || field('Isr') === undefined)
      throw new Error(`cannot parse the description of ${topic}`);
    partitions.push({
      topic,
      ...settings,
      index: Number(field('Partition')),
      leader: /^\d+$/.test(field('Leader') ?? '') ? Number(field('Leader')) : null,
      replicas: ids('Replicas'),
      inSync: ids('Isr'),
      adding: ids('Adding Replicas'),
      removing: ids('Removing Replicas'),
    });
  }
  if (partitions.length !== expected)
    throw new Error(`kafka-topics.sh described ${partitions.length} of ${expected} partitions`);
  return partitions;
}

/** The finalized `metadata.version` in `kafka-features.sh describe`. */
export const parseFormat = (text: string): string | null =>
  /^Feature: metadata\.version\s.*FinalizedVersionLevel: (\d\S*)/m.exec(text)?.[1] ?? null;

/** A broker's disk space. All sizes are in bytes. */
export interface Space {
  /** The free space of the fullest log directory, because Kafka may choose any directory. */
  readonly free: number;
  readonly partitions: ReadonlyMap<string, number>;
}

export function parseSpace(text: string): Space {
  const free = [...text.matchAll(/^free (\d+)$/gm)].map(([, size]) => Number(size) * 1024);
  if (free.length === 0) throw new Error('df reported no free space for the log directories');
  const sizes = [...text.matchAll(/^(\d+)\s.*\/([^/\n]+)$/gm)];
  return { free: Math.min(...free), partitions: new Map(sizes.map(([, size, name]) => [name!, Number(size) * 1024])) };
}
