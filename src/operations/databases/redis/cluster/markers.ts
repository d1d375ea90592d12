// Each slot of a batch gets a marker key, which moves with it. After a failure, the markers tell the slots that arrived
// whole, whose absent keys clients have deleted, from those that may have lost keys.

import type { Session } from '../../driver.ts';
import { movingKeys } from './client.ts';
import { type Node, SLOTS } from './nodes.ts';

/** The hash of Redis Cluster, CRC-16/XMODEM. */
export function slotOf(tag: string): number {
  let crc = 0;
  for (let index = 0; index < tag.length; index++) {
    crc ^= tag.charCodeAt(index) << 8;
    for (let bit = 0; bit < 8; bit++) crc = ((crc << 1) ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
  }
  return crc % SLOTS;
}

/** A name for each slot. moving-keys.sh reads the slot from its end. */
function namesOf(batch: string, slots: readonly number[]): readonly string[] {
  const unnamed = new Set(slots);
  const names: string[] = [];
  for (let tag = 0; unnamed.size > 0; tag++) {
    const slot = slotOf(`${tag}`);
    if (unnamed.delete(slot)) names.push(`perdure-moving:${batch}:{${tag}}:${slot}`);
  }
  return names;
}

/** Sets, reads or deletes the markers of a batch. Returns the slots whose marker `mark` has set or `markers` has found. */
export async function onMarkers(
  session: Session,
  node: Node,
  command: 'mark' | 'markers' | 'unmark',
  batch: string,
  slots: readonly number[],
): Promise<readonly number[]> {
  const printed = await movingKeys(session, node, command, ...namesOf(batch, slots));
  return [...printed.matchAll(/^"slot (\d+)"$/gm)].map(([, slot]) => Number(slot));
}

/**
 * The slots that may have lost keys, from the first such one to the last. Slots move in ascending order, and a restart
 * or failover loses only the newest writes. So a slot is whole if its own marker and that of the next slot have arrived.
 */
export function doubtfulSlots(
  slots: readonly number[],
  marked: ReadonlySet<number>,
  hasMoved: (slot: number) => boolean,
): readonly number[] {
  // MIGRATE can deliver this slot's marker to a target that has already restarted.
  const lastMoved = slots.findLast(hasMoved);
  const firstUnmoved = slots.find((slot) => !hasMoved(slot) && marked.has(slot));
  const isWitness = (slot: number | undefined): boolean =>
    slot !== undefined && slot !== lastMoved && hasMoved(slot) && marked.has(slot);
  const isWhole = (slot: number, index: number): boolean =>
    marked.has(slot) && (hasMoved(slot) ? isWitness(slots[index + 1]) : slot !== firstUnmoved);
  const doubts = slots.map((slot, index) => !isWhole(slot, index));
  return slots.slice(doubts.indexOf(true), doubts.lastIndexOf(true) + 1);
}
