// Repairs the slots that an interrupted move has left open or without an owner. `--cluster fix` would give a slot to the
// end with more keys before it moves any, which hides the others from clients, and would stop at a key that both have.

import type { Session } from '../../driver.ts';
import { firstSlots } from './batch.ts';
import { addressOf, movingKeys, run } from './client.ts';
import { type Node, owns, replicasOf, SLOTS } from './nodes.ts';
import { BATCH, type Repair, unfinished } from './plan.ts';

const KEYS_PER_CALL = { most: 1000, bytes: 8 * 2 ** 20 };

/**
 * Redis imports every slot that it finds keys of at its start. Those can be left from any earlier batch. Imports that
 * belong to the move from `source` to `target`, or to one that their owner knows of, are not stray.
 */
function straysBeside(source: Node, target: Node, nodes: readonly Node[]): readonly Repair[] {
  const masters = nodes.filter(({ masterId }) => masterId === null);
  return masters.flatMap((from) =>
    masters.flatMap((to): Repair | [] => {
      const isStray = (slot: number): boolean =>
        owns(to, slot) && !owns(from, slot) && (to === target || !to.open.includes(slot));
      const slots = from === target && to === source ? [] : [...new Set(from.open)].filter(isStray);
      const hasReloaded = from.movingKeys !== undefined && from.movingKeys.sourceRunId !== from.runId;
      return slots.length === 0 ? [] : { state: hasReloaded ? 'reloaded' : 'stray', slots, from, to };
    }),
  );
}

/** What a move between these masters has left to repair. */
export function repairBetween(from: Node, to: Node, nodes: readonly Node[]): Repair | undefined {
  const [stray] = straysBeside(from, to, nodes);
  if (stray !== undefined) return stray;
  const given = firstSlots(from.view.find(({ id }) => id === to.id) ?? to, SLOTS);
  const served = new Set(nodes.flatMap((node) => firstSlots(node, SLOTS)));
  const forgotten = given.filter((slot) => !served.has(slot));
  if (forgotten.length > 0) return { state: 'forgotten', slots: forgotten, from, to };
  return unfinished(from, to, [...from.open, ...to.open]);
}

/**
 * A replica that takes over may not have heard of its master's newest slots. The master then returns with only those,
 * and becomes a replica again once it has handed them over.
 */
export function reunion(target: Node, successor: Node): Repair | undefined {
  const slots = firstSlots(target, BATCH.slots + 1);
  const isRemnant = slots.length <= BATCH.slots && !slots.some((slot) => owns(successor, slot));
  return isRemnant ? unfinished(target, successor, slots) : undefined;
}

/**
 * A node ignores gossip about the slots that it imports. After their owner's failover, it refuses every key until it
 * has been told the owner of each.
 */
export async function tellOwners(session: Session, nodes: readonly Node[]): Promise<void> {
  for (const node of nodes.filter(({ masterId }) => masterId === null))
    for (const slot of new Set(node.open)) {
      const owner = nodes.find((each) => owns(each, slot));
      if (owner === undefined || node.view.some((entry) => owns(entry, slot))) continue;
      for (const change of ['NODE', 'IMPORTING'])
        await run(session, node, 'CLUSTER', 'SETSLOT', `${slot}`, change, owner.id);
    }
}

/**
 * Valkey opens a slot on the replicas first. If its master never follows, the slot stays open there, and
 * `--cluster reshard` refuses to start. The master replicates the command that closes it.
 */
export async function closeOnReplicas(session: Session, nodes: readonly Node[]): Promise<void> {
  for (const master of nodes) {
    const open = new Set(replicasOf(master, nodes).flatMap((replica) => replica.open));
    for (const slot of [...open].filter((each) => !master.open.includes(each)))
      await run(session, master, 'CLUSTER', 'SETSLOT', `${slot}`, 'STABLE');
  }
}

export async function repairSlots(session: Session, { state, slots, from, to }: Repair): Promise<void> {
  const affordable = Math.floor((KEYS_PER_CALL.bytes * from.keys) / Math.max(1, from.dataBytes));
  const count = Math.max(1, Math.min(KEYS_PER_CALL.most, affordable));
  const setSlot = (node: Node, slot: number, ...change: readonly string[]): Promise<string> =>
    run(session, node, 'CLUSTER', 'SETSLOT', `${slot}`, ...change);
  const moveRest = (slot: number, ...options: readonly string[]): Promise<string> =>
    movingKeys(session, from, 'move-rest', `${slot}`, addressOf(session, to), `${count}`, ...options);
  // The end that does not own the slots may still attribute them to a master that has failed over.
  const isLeftOver = state === 'stray' || state === 'reloaded';
  const misinformed = isLeftOver ? from : to;
  const owner = state === 'unfinished' ? from : to;
  for (const slot of slots) await setSlot(misinformed, slot, 'NODE', owner.id);
  if (state === 'forgotten') return;
  for (const slot of slots) {
    await setSlot(misinformed, slot, 'IMPORTING', owner.id);
    if (isLeftOver) {
      // Moving reloaded keys again would revive those that clients have deleted since.
      await (state === 'stray' ? moveRest(slot) : movingKeys(session, from, 'drop-rest', `${slot}`, `${count}`));
      await setSlot(from, slot, 'STABLE');
    } else {
      await setSlot(from, slot, 'MIGRATING', to.id);
      await moveRest(slot, 'REPLACE');
      await setSlot(to, slot, 'NODE', to.id);
      await setSlot(from, slot, 'NODE', to.id);
    }
  }
}
