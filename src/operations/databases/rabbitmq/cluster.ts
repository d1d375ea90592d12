// What survey.erl reports.
import type { Peer } from '../driver.ts';

/** A RabbitMQ node. If the node cannot be reached, only the `node` field is set. */
export interface Broker {
  readonly node: string;
  readonly host?: string;
  readonly version?: string;
  readonly running?: boolean;
  readonly booting?: boolean;
  readonly maintenance?: boolean;
}

export interface Replica {
  readonly node: string;
  /** `leader`, `follower`, `down`, or another state of Raft such as `recover`. */
  readonly state: string;
  readonly voter?: boolean;
  /** The lag in log entries. Null if there is no leader. */
  readonly lag?: number | null;
}

/** A queue, a stream, or one of the broker's own Raft clusters: the metadata store and the stream coordinator. */
export interface Group {
  readonly kind: 'quorum' | 'stream' | 'classic' | 'internal';
  readonly vhost: string;
  readonly name: string;
  /** How many replicas the group was declared with. */
  readonly size: number;
  readonly replicas: readonly Replica[];
}

export interface Cluster {
  /** Null if the cluster has not stored an ID. */
  readonly id: string | null;
  readonly alarms: readonly { readonly node: string; readonly resource: string }[];
  readonly nodes: readonly Broker[];
  readonly groups: readonly Group[];
  readonly maxLag: number;
}

export function clusterOf(output: string, maxLag: number): Cluster {
  const encoded = /^PERDURE (\S+)$/m.exec(output)?.[1];
  if (encoded === undefined) throw new Error('rabbitmqctl eval printed no result');
  return { ...(JSON.parse(Buffer.from(encoded, 'base64').toString()) as Omit<Cluster, 'maxLag'>), maxLag };
}

/** Finds a pod's RabbitMQ node. A node's name contains the host name or address of its pod. */
export function brokerOf(
  { name, pod }: Pick<Peer, 'name'> & Partial<Pick<Peer, 'pod'>>,
  { nodes }: Cluster,
): Broker | undefined {
  const hostOf = ({ node }: Broker): string => node.slice(node.indexOf('@') + 1);
  return (
    nodes.find(({ host }) => host?.split('.')[0] === name) ??
    nodes.find((broker) => hostOf(broker).split('.')[0] === name || hostOf(broker) === pod?.status?.podIP)
  );
}

export const replicaOn = (node: string, { replicas }: Group): Replica | undefined =>
  replicas.find((each) => each.node === node);

export const groupsOn = (node: string, { groups }: Cluster): readonly Group[] =>
  groups.filter((group) => replicaOn(node, group));
