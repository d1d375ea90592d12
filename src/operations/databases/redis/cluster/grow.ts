// Plans the next step of a Redis Cluster scale-up. New nodes join as empty masters. Rebalancing then forms shards like
// the present ones from them, and gives those their share of the slots.
import { joining } from '../../scale-up-driver.ts';
import { cluster as why } from '../reasons.ts';
import { knows, mastersIn, type Node, replicasOf, SLOTS } from './nodes.ts';
import { batchOf, hasRoom, least, type Move, openSlots, replicate, shardOf } from './plan.ts';
import { type Cluster, whyNotServed, whyUnhealthy } from './verdicts.ts';

/** Whether the other masters know this member, or a node that could be it. @throws Error if that is unknown */
export function counts(member: string, { nodes }: Cluster): boolean {
  const node = nodes.find(({ name }) => name === member);
  if (node !== undefined && node.slots > 0) return true;
  const unserved = whyNotServed(nodes);
  if (unserved !== undefined) throw new Error(unserved.message);
  const masters = mastersIn(nodes);
  if (node !== undefined) return masters.some((master) => knows(master, node.id));
  return masters.some(({ view }) => view.some((entry) => !nodes.some(({ id }) => id === entry.id)));
}

export function nextToJoin(member: string, cluster: Cluster): Move | undefined {
  const { nodes } = cluster;
  const node = nodes.find(({ name }) => name === member);
  if (node === undefined) return { kind: 'wait', why: joining.NewMemberNotRunning({ member }) };
  const others = nodes.filter((each) => each !== node);
  const masters = mastersIn(others);
  if (masters.some((master) => knows(master, node.id))) {
    const unhealthy = whyUnhealthy(node, cluster);
    return unhealthy && { kind: 'wait', why: unhealthy };
  }
  // Its slots or its epoch could win over those of the cluster, and a meeting would merge two clusters.
  const isForeign = node.view.some(
    ({ id, flags }) => id !== node.id && !flags.includes('handshake') && !others.some((each) => each.id === id),
  );
  if (node.keys > 0 || node.slots > 0 || isForeign) return { kind: 'blocked', why: why.NodeNotEmpty({}) };
  const unserved = whyNotServed(others);
  if (unserved !== undefined) return { kind: 'wait', why: unserved };
  return { kind: 'meet', by: masters[0]!, node, why: why.MeetingNode({}) };
}

/** Gives one empty master a role. Fewer of them than a shard has members stay spare, for the next scale-up. */
function nextRole(newMembers: readonly string[], nodes: readonly Node[], size: number): Move | undefined {
  const empty = nodes.filter(({ masterId, slots }) => masterId === null && slots === 0);
  const free = empty.filter((node) => replicasOf(node, nodes).length === 0);
  const forming = empty.filter((node) => !free.includes(node));
  const short = [...mastersIn(nodes), ...forming].find((master) => shardOf(master, nodes).length < size);
  const founder = size > 1 && free.length >= size && free.some(({ name }) => newMembers.includes(name));
  const master = short ?? (founder ? free[0] : undefined);
  if (master === undefined) return undefined;
  const sharesHost = ({ host }: Node): number => Number(shardOf(master, nodes).some((each) => each.host === host));
  const replica = least(
    free.filter((node) => node !== master),
    sharesHost,
  );
  return replica && replicate(replica, master);
}

/** The shards that may receive slots: complete ones with a new member, whichever member leads them by now. */
const newShards = (newMembers: readonly string[], nodes: readonly Node[], size: number): readonly Node[] =>
  nodes.filter((node) => {
    const shard = shardOf(node, nodes);
    const isNew = shard.some(({ name }) => newMembers.includes(name));
    return node.masterId === null && isNew && shard.length >= size;
  });

/** Finishes an interrupted move to a new member. Undefined if no slot is open. */
export function interruptedMove(newMembers: readonly string[], { nodes }: Cluster): Move | undefined {
  const moves = newShards(newMembers, nodes, 1).flatMap((master) => openSlots(master, nodes) ?? []);
  return moves.find(({ kind }) => kind === 'fix') ?? openSlots(undefined, nodes);
}

/** @param maxBytes how much one step may move. It moves at least one slot. */
export function nextToBalance(newMembers: readonly string[], cluster: Cluster, maxBytes: number): Move | undefined {
  const { nodes } = cluster;
  const open = interruptedMove(newMembers, cluster);
  if (open !== undefined) return open;
  const unfit =
    whyNotServed(nodes) ?? nodes.map((node) => whyUnhealthy(node, cluster)).find((each) => each !== undefined);
  if (unfit !== undefined) return { kind: 'wait', why: unfit };
  const sizes = mastersIn(nodes).map((master) => shardOf(master, nodes).length);
  const size = sizes.toSorted((a, b) => a - b)[Math.floor(sizes.length / 2)] ?? 1;
  const role = nextRole(newMembers, nodes, size);
  if (role !== undefined) return role;
  const targets = newShards(newMembers, nodes, size);
  const share = Math.floor(SLOTS / new Set([...mastersIn(nodes), ...targets]).size);
  const [to, from] = [least(targets, ({ slots }) => slots), least(mastersIn(nodes), ({ slots }) => -slots)];
  if (to === undefined || from === undefined || to.slots >= share) return undefined;
  const affordable = Math.max(1, Math.floor((from.slots * maxBytes) / from.dataBytes));
  const slots = Math.min(share - to.slots, from.slots - share, batchOf(from), affordable);
  if (!hasRoom(to, from, slots)) return { kind: 'blocked', why: why.NewShardFull({ master: to.name }) };
  const remaining = targets.reduce((sum, each) => sum + Math.max(0, share - each.slots), 0);
  return { kind: 'reshard', from, to, slots, remaining, why: why.FillingShards({ slots: remaining }) };
}
