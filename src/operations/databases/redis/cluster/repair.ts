// Repairs the slots that an interrupted move has left open or without an owner. `--cluster fix` would give a slot to the
// end with more keys before it moves any, which hides the others from clients, and would stop at a key that both have.

import type { Session } from '../../driver.ts';
import { firstSlots } from './batch.ts';
import { addressOf, movingKeys, run } from './client.ts';
import { type Node, owns, SLOTS } from './nodes.ts';
import { type Repair, unfinished } from './plan.ts';

const KEYS_PER_CALL = { most: 1000, bytes: 8 * 2 ** 20 };

/** What a move between these masters has left to repair. */
export function repairBetween(from: Node, to: Node, nodes: readonly Node[]): Repair | undefined {
  const stray = from.open.filter((slot) => owns(to, slot) && !owns(from, slot));
  if (stray.length > 0) return { state: 'stray', slots: stray, from, to };
  const given = firstSlots(from.view.find(({ id }) => id === to.id) ?? to, SLOTS);
  const served = new Set(nodes.flatMap((node) => firstSlots(node, SLOTS)));
  const forgotten = given.filter((slot) => !served.has(slot));
  if (forgotten.length > 0) return { state: 'forgotten', slots: forgotten, from, to };
  return unfinished(from, to, [...from.open, ...to.open]);
}

export async function repairSlots(session: Session, { state, slots, from, to }: Repair): Promise<void> {
  const affordable = Math.floor((KEYS_PER_CALL.bytes * from.keys) / Math.max(1, from.dataBytes));
  const count = Math.max(1, Math.min(KEYS_PER_CALL.most, affordable));
  const setSlot = (node: Node, slot: number, ...change: readonly string[]): Promise<string> =>
    run(session, node, 'CLUSTER', 'SETSLOT', `${slot}`, ...change);
  const moveRest = (slot: number, ...options: readonly string[]): Promise<string> =>
    movingKeys(session, from, 'move-rest', `${slot}`, addressOf(session, to), `${count}`, ...options);
  // A node ignores gossip about the slots that it imports. After their owner's failover, it refuses every key until it
  // has been told the owner of each.
  const misinformed = state === 'stray' ? from : to;
  const owner = state === 'unfinished' ? from : to;
  for (const slot of slots) await setSlot(misinformed, slot, 'NODE', owner.id);
  if (state === 'forgotten') return;
  for (const slot of slots) {
    await setSlot(misinformed, slot, 'IMPORTING', owner.id);
    if (state === 'stray') {
      await moveRest(slot);
      await setSlot(from, slot, 'STABLE');
    } else {
      await setSlot(from, slot, 'MIGRATING', to.id);
      await moveRest(slot, 'REPLACE');
      await setSlot(to, slot, 'NODE', to.id);
      await setSlot(from, slot, 'NODE', to.id);
    }
  }
}
