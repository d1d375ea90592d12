// The cluster state, as the elected master reports it.

interface ClusterNode {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly canVote: boolean;
  /** A voting-only node cannot become the master. */
  readonly canLead: boolean;
  readonly holdsData: boolean;
}

/** A primary or replica shard, in the API's own field names. */
export interface Copy {
  readonly state: 'STARTED' | 'RELOCATING' | 'INITIALIZING' | 'UNASSIGNED';
  readonly primary: boolean;
  readonly node: string | null;
  readonly relocating_node: string | null;
  readonly unassigned_info?: {
    readonly reason?: string;
    readonly delayed?: boolean;
    readonly allocation_status?: string;
  };
}

export interface Shard {
  readonly index: string;
  readonly shard: number;
  readonly copies: readonly Copy[];
}

export type Level = 'persistent' | 'transient';

export interface ClusterState {
  readonly uuid: string | undefined;
  /**
   * Describes the block that stops writes, if any: either a cluster-wide block, or an index block caused by a full
   * disk.
   */
  readonly writeBlock: string | undefined;
  readonly master: string;
  readonly term: number;
  readonly nodes: readonly ClusterNode[];
  /** The IDs in the committed voting configuration. */
  readonly voters: readonly string[];
  /** The IDs that are excluded from voting. */
  readonly exclusions: readonly string[];
  readonly shards: readonly Shard[];
  readonly settings: Readonly<Record<Level, Readonly<Record<string, string | readonly string[] | undefined>>>>;
}

const COPY_FIELDS = [
  'state',
  'primary',
  'node',
  'relocating_node',
  'unassigned_info.reason',
  'unassigned_info.delayed',
  'unassigned_info.allocation_status',
];
const WAIT = 'master_timeout=3s';

export const LOCAL_PATH = '_nodes/_local/process?filter_path=nodes.*.version';

export const STATE_PATHS: readonly string[] = [
  `_cluster/state/master_node,nodes,routing_table,blocks?${WAIT}&expand_wildcards=all&filter_path=master_node,cluster_uuid,blocks,${COPY_FIELDS.map((field) => `routing_table.indices.*.shards.*.${field}`)},nodes.*.name,nodes.*.transport_address`,
  // Request the metadata of an index that does not exist, so that the response has the cluster's metadata without any
  // index mappings.
  `_cluster/state/metadata/.perdure-none?${WAIT}&ignore_unavailable=true&filter_path=metadata.cluster_coordination`,
  `_cluster/settings?${WAIT}&flat_settings=true`,
  '_nodes/_all/process?timeout=3s&filter_path=nodes.*.roles',
];

type Blocks = Record<string, { description: string; levels: string[] }>;

/**
 * The ID of the index block that Elasticsearch sets when a disk passes the flood-stage watermark. Other index blocks
 * are not reported, because users usually set them on purpose.
 */
const FLOOD_STAGE = '12';

interface Answers {
  readonly 0: {
    readonly master_node: string;
    readonly cluster_uuid?: string;
    readonly blocks?: { global?: Blocks; indices?: Record<string, Blocks> };
    readonly nodes: Record<string, { name: string; transport_address: string }>;
    readonly routing_table?: { indices: Record<string, { shards: Record<string, Copy[]> }> };
  };
  readonly 1: {
    readonly metadata: {
      cluster_coordination: {
        term: number;
        last_committed_config: string[];
        voting_config_exclusions: { node_id: string }[];
      };
    };
  };
  readonly 2: Partial<ClusterState['settings']>;
  readonly 3: { readonly nodes?: Record<string, { roles?: string[] }> };
}

/** Parses the responses to STATE_PATHS. */
export function stateOf(responses: readonly unknown[]): ClusterState {
  const { 0: routing, 1: coordination, 2: settings, 3: info } = responses as unknown as Answers;
  const { term, last_committed_config: voters, voting_config_exclusions } = coordination.metadata.cluster_coordination;
  const nodes = Object.entries(routing.nodes).map(([id, { name, transport_address }]) => {
    const roles = info.nodes?.[id]?.roles ?? [];
    return {
      id,
      name,
      address: transport_address.replace(/^.*\/|:\d+$|[[\]]/g, ''),
      canVote: voters.includes(id) || roles.includes('master') || roles.includes('cluster_manager'),
      canLead: (roles.includes('master') || roles.includes('cluster_manager')) && !roles.includes('voting_only'),
      holdsData: roles.some((role) => /^(data|warm|search)/.test(role)),
    };
  });
  const shards = Object.entries(routing.routing_table?.indices ?? {}).flatMap(([index, each]) =>
    Object.entries(each.shards).map(([shard, copies]) => ({ index, shard: Number(shard), copies })),
  );
  const { global = {}, indices = {} } = routing.blocks ?? {};
  const blocks = [...Object.values(global), ...Object.values(indices).flatMap((each) => each[FLOOD_STAGE] ?? [])];
  return {
    uuid: routing.cluster_uuid,
    writeBlock: blocks.find(({ levels }) => levels.includes('write'))?.description,
    ...{ master: routing.master_node, term, nodes, voters, shards },
    exclusions: voting_config_exclusions.map(({ node_id }) => node_id),
    settings: { persistent: settings.persistent ?? {}, transient: settings.transient ?? {} },
  };
}

/** Parses the response to LOCAL_PATH. */
export function localOf(response: unknown): { readonly id: string; readonly version: string } {
  const [found] = Object.entries((response as { nodes?: Record<string, { version: string }> }).nodes ?? {});
  if (found === undefined) throw new Error('the node does not report its ID');
  return { id: found[0], version: found[1].version };
}

/**
 * Returns a setting's effective value, and the level at which it is set. A transient setting overrides a persistent
 * setting.
 */
export function settingIn(
  { settings }: ClusterState,
  name: string,
): { readonly level: Level; readonly value: string | null } {
  const level = settings.transient[name] === undefined ? 'persistent' : 'transient';
  return { level, value: settings[level][name]?.toString() ?? null };
}
