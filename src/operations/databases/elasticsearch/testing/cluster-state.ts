import type { ClusterState, Copy } from '../state.ts';

export const started = (node: string): Copy => ({ state: 'STARTED', primary: false, node, relocating_node: null });
export const UNASSIGNED: Copy = { state: 'UNASSIGNED', primary: false, node: null, relocating_node: null };

/** A cluster whose nodes have all roles, with one shard for each list of copies. */
export const clusterState = (
  shards: readonly (readonly Copy[])[],
  { nodes = ['a', 'b', 'c'], voters = nodes }: { nodes?: readonly string[]; voters?: readonly string[] } = {},
): ClusterState => ({
  ...{
    uuid: 'u',
    writeBlock: undefined,
    master: 'a',
    term: 1,
    voters,
    exclusions: [],
    settings: { persistent: {}, transient: {} },
  },
  nodes: nodes.map((id) => ({ id, name: id, address: '', canVote: true, canLead: true, holdsData: true })),
  shards: shards.map((copies, shard) => ({ index: 'index', shard, copies })),
});
