import type { Random } from '../../base/random.ts';

/** The unit that a healthy drive writes atomically. */
export const SECTOR_BYTES = 512;

/** Uniform integer in [0, bound). */
export const below = (random: Random, bound: number): number => Math.floor(random.float() * bound);

/** What happens to a written but unsynced sector on power loss. */
export type SectorFate = 'kept' | 'lost' | 'torn' | 'flipped';

/**
 * Picks what a power loss does to `count` adjacent unsynced sectors. There are four patterns:
 * - All are lost.
 * - All are kept.
 * - The first few are kept, the next is torn (partly written), and the rest are lost.
 * - Each has an independent outcome, because a drive may reorder writes.
 *
 * In any pattern, a kept sector may have a flipped bit.
 */
export function sectorFates(random: Random, count: number, bitFlipChance: number): SectorFate[] {
  const pattern = below(random, 4);
  const kept = pattern === 2 ? below(random, count + 1) : pattern === 1 ? count : 0;
  return Array.from({ length: count }, (_, i) => {
    const fate = pattern === 3 ? oneOf(random) : i < kept ? 'kept' : i === kept && pattern === 2 ? 'torn' : 'lost';
    return fate === 'kept' && bitFlipChance > 0 && random.float() < bitFlipChance ? 'flipped' : fate;
  });
}

function oneOf(random: Random): SectorFate {
  const draw = random.float();
  if (draw < 0.5) return 'kept';
  return draw < 0.9 ? 'lost' : 'torn';
}

/** A sector's content after the crash. A torn sector has a prefix of the new bytes followed by the rest of the old ones. */
export function mixSector(random: Random, fate: SectorFate, old: Buffer, written: Buffer): Buffer {
  if (fate === 'lost') return old;
  if (fate === 'kept') return written;
  const mixed = Buffer.from(written);
  if (fate === 'torn') {
    const tear = below(random, SECTOR_BYTES);
    old.copy(mixed, tear, tear);
  } else {
    const bit = below(random, SECTOR_BYTES * 8);
    mixed[bit >> 3]! ^= 1 << (bit & 7);
  }
  return mixed;
}
