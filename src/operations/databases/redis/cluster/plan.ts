// Plans the next step of a Redis Cluster scale-down, or of undoing one that was cancelled.
import type { Reason } from '../../../base/reason.ts';
import { cluster as why } from '../reasons.ts';
import { knows, masterOf, mastersIn, type Node, owns, replicasOf } from './nodes.ts';
import { type Cluster, successorOf, whyMigrating, whyNotServed, whyUnhealthy } from './verdicts.ts';

/** What an interrupted move has left of some slots, whose keys belong on `to`. */
export interface Repair {
  /**
   * - `unfinished`: `from` still owns them, although some of their keys may be on `to`.
   * - `stray`: `to` owns them, and `from` has some of their keys.
   * - `reloaded`: the same, but `from` has loaded those again after a restart, and keeps a copy of the batch.
   * - `forgotten`: `from` has given them to `to`, which has lost that change in a power cut.
   */
  readonly state: 'unfinished' | 'stray' | 'reloaded' | 'forgotten';
  readonly slots: readonly number[];
  readonly from: Node;
  readonly to: Node;
}

export interface Recovery {
  /** The present master of the source's shard. Absent if that has given away its last slot. */
  readonly source?: Node | undefined;
  /** The master that the batch went to, if it responds. */
  readonly target?: Node | undefined;
}

export type Move = { readonly why: Reason; readonly remaining?: number } & (
  | { readonly kind: 'wait' | 'blocked' }
  | { readonly kind: 'fix'; readonly repair?: Repair | undefined }
  | { readonly kind: 'failover'; readonly to: Node }
  | { readonly kind: 'replicate'; readonly replica: Node; readonly master: Node }
  | { readonly kind: 'reshard'; readonly from: Node; readonly to: Node; readonly slots: number }
  | { readonly kind: 'functions'; readonly from: Node; readonly to: Node }
  | {
      readonly kind: 'settle';
      /** The member that keeps a copy of moved keys. */
      readonly holder: Node;
      /** The masters whose shards must have the keys on disk. */
      readonly shards: readonly Node[];
      /** Present if keys may be missing. */
      readonly recovery?: Recovery;
    }
  | { readonly kind: 'meet'; readonly by: Node; readonly node: Node }
);

/** A scale-down must leave this many masters, so that a majority is left to vote for a failover if one fails. */
const MIN_MASTERS = 3;
export const BATCH = { slots: 512, keys: 100_000, bytes: 256 * 2 ** 20 };

export const least = (nodes: readonly Node[], by: (node: Node) => number): Node | undefined =>
  nodes.toSorted((a, b) => by(a) - by(b))[0];
export const shardOf = (master: Node, nodes: readonly Node[]): readonly Node[] => [
  master,
  ...replicasOf(master, nodes),
];
const remainingIn = (master: Node, nodes: readonly Node[]): readonly Node[] =>
  shardOf(master, nodes).filter(({ leaving }) => !leaving);
export const replicate = (replica: Node, master: Node): Move => ({
  kind: 'replicate',
  replica,
  master,
  why: why.ReassigningReplica({ replica: replica.name, master: master.name }),
});

export function batchOf({ slots, keys, dataBytes }: Node): number {
  const share = Math.min(1, BATCH.keys / keys, BATCH.bytes / dataBytes);
  return Math.max(1, Math.min(BATCH.slots, Math.floor(slots * share)));
}

/**
 * Whether `to` has enough free memory for this many of `from`'s slots, if they are of average size. `withinMemory`
 * measures them before they move.
 */
export const hasRoom = (to: Node, from: Node, slots: number): boolean =>
  to.freeBytes >= (from.dataBytes * slots) / from.slots;

/** After a failover or restart, only one end may know that a slot was moving. */
export function unfinished(from: Node, to: Node, open: readonly number[] = to.open): Repair | undefined {
  const slots = [...new Set(open)].filter((slot) => owns(from, slot) && !owns(to, slot));
  return slots.length === 0 ? undefined : { state: 'unfinished', slots, from, to };
}

/**
 * Plans what to do about slots that are still migrating. If they are all moving to or from `master`, Perdure assumes
 * that its own migration was interrupted, and finishes it. Any other migration is left alone, and blocks the plan.
 */
export function openSlots(master: Node | undefined, nodes: readonly Node[]): Move | undefined {
  const migrating = nodes.filter(({ masterId, open }) => masterId === null && open.length > 0);
  const objection = migrating[0] && whyMigrating(migrating[0]);
  if (objection === undefined) return undefined;
  const concerns = (slot: number): boolean =>
    master !== undefined && (owns(master, slot) || master.open.includes(slot));
  const isOurs = migrating.every(({ open }) => open.every(concerns));
  if (!isOurs) return { kind: 'blocked', why: objection };
  const [repair] = migrating.flatMap((to) => mastersIn(nodes).flatMap((from) => unfinished(from, to) ?? []));
  return { kind: 'fix', why: objection, repair };
}

/** Moves all slots of a shard to the others. */
function dissolve(from: Node, nodes: readonly Node[]): Move {
  const others = mastersIn(nodes).filter((master) => master !== from && remainingIn(master, nodes).length > 0);
  if (others.length < MIN_MASTERS)
    return { kind: 'blocked', why: why.TooFewShards({ shards: others.length, slots: from.slots }) };
  const copies = Math.min(2, shardOf(from, nodes).length);
  const targets = others.filter((master) => !master.leaving && shardOf(master, nodes).length >= copies);
  if (targets.length === 0) return { kind: 'blocked', why: why.NoShardForSlots({ slots: from.slots }) };
  const total = targets.reduce((sum, { slots }) => sum + slots, from.slots);
  const withRoom = targets.filter((target) => hasRoom(target, from, batchOf(from)));
  const to = least(withRoom, ({ slots }) => slots);
  if (to === undefined || targets.reduce((sum, { freeBytes }) => sum + freeBytes, 0) < from.dataBytes)
    return { kind: 'blocked', why: why.MaxMemoryTooLow({ bytes: from.dataBytes }) };
  const toEvenShare = Math.ceil(total / targets.length) - to.slots;
  const slots = Math.min(batchOf(from), toEvenShare > 0 ? toEvenShare : from.slots);
  const progress = why.MovingSlots({ slots: from.slots, from: from.name });
  return { kind: 'reshard', from, to, slots, remaining: from.slots, why: progress };
}

/** Finds a remaining member that is spare: no shard needs the member as its master or as a replica. */
function spareIn({ nodes }: Cluster): Node | undefined {
  return nodes.findLast((node) => {
    const master = masterOf(node, nodes);
    if (node.leaving || master === undefined || !mastersIn(nodes).every((each) => knows(each, node.id))) return false;
    if (master === node) return node.slots === 0 && replicasOf(node, nodes).length === 0;
    return master.slots === 0 || remainingIn(master, nodes).length > Math.max(2, master.minReplicas + 1);
  });
}

/**
 * Plans the next step for a shard that is losing members. If too few members would remain, the shard gets a spare
 * member as a replica, or else its slots move to other shards.
 */
function secure(master: Node, cluster: Cluster): Move | undefined {
  const { nodes } = cluster;
  const remaining = remainingIn(master, nodes);
  // A leaving replica needs a replacement, unless the cluster normally runs without replicas. Even such a cluster has
  // one replica near the end of a scale-down, because Redis turns the leaving master into a replica once its last slot
  // is gone. So a cluster with exactly one replica counts as unreplicated.
  const replicas = master.view.filter(({ masterId }) => masterId !== null);
  const isUnreplicated = !master.leaving && replicas.length === 1 && mastersIn(nodes).length >= MIN_MASTERS;
  if (remaining.length < Math.max(isUnreplicated ? 1 : 2, master.minReplicas + 1)) {
    const spare = remaining.length > 0 ? spareIn(cluster) : undefined;
    return spare === undefined ? dissolve(master, nodes) : replicate(spare, master);
  }
  const behind = remaining.find((node) => whyUnhealthy(node, cluster) !== undefined);
  return behind && { kind: 'wait', why: why.ReassigningReplica({ replica: behind.name, master: master.name }) };
}

/** What must happen before a member can leave; undefined if nothing. The member need not respond. */
export function nextToLeave(member: string, cluster: Cluster): Move | undefined {
  const { nodes } = cluster;
  const unserved = whyNotServed(nodes);
  const node = nodes.find(({ name }) => name === member);
  // If the leaving member does not respond, its shard is unknown. Check every shard that has an unresponsive replica.
  const hasSilentReplica = (master: Node): boolean =>
    master.view.some(({ id, masterId }) => masterId === master.id && !nodes.some((each) => each.id === id));
  const masters = node === undefined ? mastersIn(nodes).filter(hasSilentReplica) : [masterOf(node, nodes) ?? []].flat();
  const open = masters[0] && openSlots(masters[0], nodes);
  if (open !== undefined) return open;
  if (unserved !== undefined) return { kind: 'blocked', why: unserved };
  if (node?.masterId != null && masters.length === 0)
    return { kind: 'wait', why: why.MasterNotObserved({ master: node.masterId }) };
  const move = mastersIn(masters)
    .map((master) => secure(master, cluster))
    .find((each) => each !== undefined);
  if (move !== undefined || node === undefined) return move;
  if (node.slots > 0) {
    const to = successorOf(node, cluster);
    return to === undefined
      ? { kind: 'blocked', why: why.SlotsWithoutReplica({ slots: node.slots }) }
      : { kind: 'failover', to, why: why.FailingOver({ to: to.name }) };
  }
  // Reassign the member's replicas first, because Redis does not let a replica forget its own master.
  const [orphan] = replicasOf(node, nodes);
  const smallest = least(mastersIn(nodes), (master) => (master.leaving ? Infinity : remainingIn(master, nodes).length));
  return orphan && smallest && replicate(orphan, smallest);
}

/** The slot distribution before a scale-down, saved for an undo. */
export interface Layout {
  /** The IDs of the nodes in the leaving member's shard. */
  readonly shard: readonly string[];
  /** The number of slots in that shard. */
  readonly slots: number;
  /** The slot count of every other master, by node ID. */
  readonly others: Readonly<Record<string, number>>;
}

/** IDs are shortened, so that the layout of a large cluster fits into the policy's status. */
const short = ({ id }: Pick<Node, 'id'>): string => id.slice(0, 6);

export function layoutOf(member: string, nodes: readonly Node[]): Layout {
  const node = nodes.find(({ name }) => name === member);
  const master = node && masterOf(node, nodes);
  const others = mastersIn(nodes).filter((each) => each !== master);
  return {
    shard: master === undefined ? [] : shardOf(master, nodes).map(short),
    slots: master?.slots ?? 0,
    others: Object.fromEntries(others.map((each) => [short(each), each.slots])),
  };
}

/**
 * Plans for a master that has gone silent while its slots were moving. It may keep the only durable copy of some keys,
 * so it must not leave, and nothing more moves. Undefined if there is no such master.
 */
export function nextWithoutSource(layout: Layout, nodes: readonly Node[]): Move | undefined {
  const isOfShard = (entry: Pick<Node, 'id'>): boolean => layout.shard.includes(short(entry));
  const silent = nodes
    .flatMap(({ view }) => view.filter(isOfShard))
    .find(({ id, masterId }) => masterId === null && !nodes.some((node) => node.id === id));
  if (silent === undefined) return undefined;
  const successor = mastersIn(nodes).find(isOfShard);
  const open = successor && openSlots(successor, nodes);
  if (open !== undefined) return open;
  const hasGivenSlots = (successor ?? silent).slots < layout.slots;
  return hasGivenSlots ? { kind: 'blocked', why: why.SourceSilent({ id: silent.id }) } : undefined;
}

/**
 * Plans the next step of undoing a cancelled scale-down: the member rejoins the cluster, and its shard gets back as
 * many slots as `layout` recorded. Returns undefined if nothing is left to do.
 */
export function nextToReturn(member: string, layout: Layout | undefined, { nodes }: Cluster): Move | undefined {
  const node = nodes.find(({ name }) => name === member);
  if (node === undefined) return { kind: 'wait', why: why.RejoiningCluster({}) };
  const by = nodes.find((each) => !knows(each, node.id));
  if (by !== undefined) return { kind: 'meet', by, node, why: why.RejoiningCluster({}) };
  if (layout === undefined || layout.slots === 0) return undefined;
  const candidates = nodes.filter((each) => each.masterId === null && layout.shard.includes(short(each)));
  const home = least(candidates, ({ slots }) => -slots);
  // If the drain already moved all slots away, Redis has turned the shard's master into a replica of another shard. The
  // undo accepts that, and does not recreate the shard.
  if (home === undefined) return undefined;
  const open = openSlots(home, nodes);
  if (open !== undefined) return open;
  const missing = layout.slots - home.slots;
  const gained = (master: Node): number =>
    master.slots - (shardOf(master, nodes).flatMap((each) => layout.others[short(each)] ?? [])[0] ?? master.slots);
  const from = least(mastersIn(nodes), (master) => -gained(master));
  if (from === undefined || from === home || missing <= 0 || gained(from) <= 0) return undefined;
  const slots = Math.min(missing, gained(from), batchOf(from));
  if (!hasRoom(home, from, slots)) return undefined;
  return {
    kind: 'reshard',
    from,
    to: home,
    slots,
    remaining: missing,
    why: why.MovingSlots({ slots: missing, from: from.name }),
  };
}
