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
  for (const slot of slots.map(String)) {
    const setSlot = (node: Node, change: string, { id }: Node): Promise<string> =>
      run(session, node, 'CLUSTER', 'SETSLOT', slot, change, id);
    const moveRest = (...options: readonly string[]): Promise<string> =>
      movingKeys(session, from, 'move-rest', slot, addressOf(session, to), `${count}`, ...options);
    if (state === 'forgotten') await setSlot(to, 'NODE', to);
    else if (state === 'stray') {
      await moveRest();
      await run(session, from, 'CLUSTER', 'SETSLOT', slot, 'STABLE');
    } else {
      // A node ignores gossip about a slot that it imports. After the source's failover, it would stay down without this.
      await setSlot(to, 'NODE', from);
      await setSlot(to, 'IMPORTING', from);
      await setSlot(from, 'MIGRATING', to);
      await moveRest('REPLACE');
      await setSlot(to, 'NODE', to);
      await setSlot(from, 'NODE', to);
    }
  }
}
