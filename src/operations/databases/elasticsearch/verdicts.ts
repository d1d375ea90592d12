import { type DatabaseVerdict, type SoleCopies, soleCopiesOf, unless, type Writes } from '../../base/member-facts.ts';
import type { Reason } from '../../base/reason.ts';
import { why } from './reasons.ts';
import type { ClusterState, Copy, Shard } from './state.ts';

const isActive = ({ state }: Copy): boolean => state === 'STARTED' || state === 'RELOCATING';
const hasLeft = ({ unassigned_info: info }: Copy): boolean => info?.reason === 'NODE_LEFT';
const named = ({ index, shard }: Shard) => ({ index, shard });
export const hasJoined = (id: string | undefined, { nodes }: ClusterState): boolean =>
  nodes.some((node) => node.id === id);

/**
 * Whether a shard copy is recovering, or is about to start. False for a replica that cannot be allocated anywhere,
 * because waiting for it would never end.
 */
const isRecovering = ({ state, unassigned_info: info }: Copy): boolean =>
  state === 'INITIALIZING' ||
  (state === 'UNASSIGNED' &&
    (info?.delayed === true || /^(fetching|throttled|deciders_throttled|delayed)/.test(info?.allocation_status ?? '')));

/** The shards that have a copy on a node, or a copy that is relocating to that node. */
export const shardsOn = (id: string, { shards }: ClusterState): readonly Shard[] =>
  shards.filter(({ copies }) => copies.some(({ node, relocating_node }) => node === id || relocating_node === id));

/**
 * Returns a reason if shards are initializing on this node. A shard that is relocating to the node does not count,
 * because its old node still serves it.
 */
export function whyRecovering(id: string, { shards }: ClusterState): Reason | undefined {
  const { length } = shards.filter(({ copies }) =>
    copies.some(({ node, state }) => node === id && state === 'INITIALIZING'),
  );
  return length > 0 ? why.ShardsInitializing({ shards: length }) : undefined;
}

export const whyUnhealthy = (id: string, state: ClusterState): Reason | undefined =>
  hasJoined(id, state) ? whyRecovering(id, state) : why.NodeNotJoined({});

/** Counts the voters that would remain without this node. Undefined if they would still be a majority. */
export function quorumWithout(id: string, state: ClusterState): { left: number; voters: number } | undefined {
  const left = state.voters.filter((voter) => voter !== id && hasJoined(voter, state)).length;
  return left * 2 > state.voters.length ? undefined : { left, voters: state.voters.length };
}

function whyRed({ shards }: ClusterState): Reason | undefined {
  const red = shards.find(({ copies }) => !copies.some(isActive));
  return red && why.PrimaryUnassigned(named(red));
}

export function mayStop(id: string, state: ClusterState): DatabaseVerdict {
  const held = state.shards.filter(({ copies }) => copies.some((copy) => copy.node === id && isActive(copy)));
  // If this is the only data node, do not wait for replicas of its shards, because they can never be assigned.
  const isAlone =
    !state.nodes.some((node) => node.holdsData && node.id !== id) &&
    state.shards.every(({ copies }) => !copies.some(hasLeft));
  const only = held.find(({ copies }) => !isAlone && copies.length > 1 && copies.filter(isActive).length === 1);
  const recovering = held.find(({ copies }) => copies.some(isRecovering));
  const objection =
    (only && why.OnlyStartedCopy(named(only))) ??
    (recovering && why.CopyRecovering(named(recovering))) ??
    whyRed(state);
  if (objection !== undefined) return unless(objection);
  const quorum = quorumWithout(id, state);
  // Check whether another node can take over this node's vote. In a cluster with two master-eligible nodes only one of
  // them votes, and `beforeStop` moves that vote to the other node.
  const hasSubstitute = state.nodes.some(
    (node) => node.canVote && ![...state.voters, ...state.exclusions].includes(node.id),
  );
  if (quorum !== undefined && !hasSubstitute)
    return { value: false, why: why.VotingQuorumAtRisk(quorum), downtimeOnly: quorum.voters === 1 };
  if (!state.nodes.some((node) => node.canLead && node.id !== id))
    return { value: false, why: why.LastMasterEligible({}), downtimeOnly: true };
  const single = held.find(({ copies }) => copies.filter(isActive).length === 1);
  return single ? { value: false, why: why.IndexWithoutReplica(named(single)), downtimeOnly: true } : { value: true };
}

export function writesOf({ writeBlock: block, shards }: ClusterState): Writes {
  if (block !== undefined) return { refusal: why.WritesBlocked({ block }) };
  const lost = shards.find(({ copies }) => copies.every(({ state }) => state === 'UNASSIGNED'));
  return { refusal: lost === undefined ? null : why.PrimaryUnassigned(named(lost)) };
}

export const soleCopiesOn = (id: string, state: ClusterState): SoleCopies =>
  soleCopiesOf(
    shardsOn(id, state)
      .filter(({ copies }) => copies.filter(isActive).every(({ node }) => node === id))
      .map(({ index, shard }) => `shard ${shard} of index ${index}`),
  );

/**
 * Returns the node IDs to remove from the voting configuration when a member leaves. If the member is disconnected, we
 * cannot be sure which voter it was. In that case, all disconnected voters are returned.
 */
export const votesOf = (id: string | undefined, state: ClusterState): readonly string[] =>
  state.voters.filter((voter) => (hasJoined(id, state) ? voter === id : !hasJoined(voter, state)));

export function whyNotLeave(id: string | undefined, state: ClusterState): Reason | undefined {
  const shards = id === undefined ? 0 : shardsOn(id, state).length;
  if (shards > 0) return why.HoldsShards({ shards });
  // No member may leave while the cluster's health is red, because the member's volume may hold the last copy of a
  // shard.
  const red = whyRed(state);
  if (red !== undefined) return red;
  const degraded = hasJoined(id, state) ? undefined : state.shards.find(({ copies }) => !copies.every(isActive));
  if (degraded !== undefined) return why.ReplicaUnassigned(named(degraded));
  return votesOf(id, state).length > 0 ? why.InVotingConfiguration({}) : undefined;
}

interface Explanation {
  readonly can_move_to_other_node?: string;
  readonly node_allocation_decisions?: readonly {
    readonly deciders?: readonly {
      readonly decider: string;
      readonly decision: string;
      readonly explanation: string;
    }[];
  }[];
}

/** Reads an answer of `_cluster/allocation/explain` about a shard on an excluded node. */
export function whyStuck(shard: Shard, answer: unknown): Reason | undefined {
  const { can_move_to_other_node, node_allocation_decisions = [] } = answer as Explanation;
  if (can_move_to_other_node !== 'no') return undefined;
  const objections = node_allocation_decisions
    .flatMap(({ deciders = [] }) => deciders)
    .filter(({ decision }) => decision === 'NO');
  // Report the most informative objection. The `same_shard` decider explains little, because it rejects every node that
  // already has a copy of the shard, so it is used only as a fallback.
  const { decider = 'none', explanation = 'there is no other data node' } =
    objections.find((each) => !['same_shard', 'filter'].includes(each.decider)) ?? objections[0] ?? {};
  return why.ShardCannotMove({ ...named(shard), decider, explanation: explanation.slice(0, 200) });
}
