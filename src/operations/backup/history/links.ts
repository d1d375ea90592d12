// Reads how the pieces of a log fit together. A log has thousands of pieces, so most are checked only by their names:
// each piece records a digest of the names before it, which matches the store's listing only if none is missing.

import { sha256Hex } from '../../../base/hash.ts';
import { isAfter, type LogPlace, startOf } from '../../databases/log/span.ts';
import { hasItsSize } from '../catalog.ts';
import { describedIn } from '../description.ts';
import type { Backup } from '../format.ts';
import { type Piece, piecesOfLog } from '../log-pieces.ts';
import { AccessDenied, type BackupStore } from '../stores/store.ts';
import type { KeySet } from './keys.ts';
import { keysOf } from './keys.ts';

/** Each read from restic starts a process, and takes about a second. */
const RESTIC = { newest: 3, searched: 60, atOnce: 1 };
const OTHER_STORES = { newest: Number.POSITIVE_INFINITY, searched: Number.POSITIVE_INFINITY, atOnce: 8 };

export interface Link extends LogPlace {
  readonly name: string;
  readonly status: Backup['status'] | 'damaged' | 'unread';
  readonly keys?: KeySet;
  /** True if pieces were skipped since the previous link, and the digest shows that they lead to this one. */
  readonly isChained?: boolean;
}

/** `previous` is omitted if this piece does not continue the one before it, has other keys, or cannot be replayed. */
export const chainAfter = (previous: string | undefined, name: string): string =>
  sha256Hex(`${previous ?? ''} ${name}`).slice(0, 16);

async function readLink(store: BackupStore, { name, term, to }: Piece): Promise<Link> {
  try {
    const piece = await describedIn(store, name);
    const isWhole = piece.status.log !== undefined && piece.metadata.name === name && (await hasItsSize(store, piece));
    return { name, term, to, status: isWhole ? piece.status : 'damaged', keys: keysOf(piece) };
  } catch (error) {
    return { name, term, to, status: error instanceof AccessDenied ? 'unread' : 'damaged' };
  }
}

export const hasItsFiles = ({ files }: Pick<Piece, 'files'>): boolean =>
  ['data', 'manifests.yaml'].every((file) => files.includes(file) || files.includes(`${file}.age`));

function leadsTo({ status: first }: Link, between: readonly Piece[], { name, status: last }: Link): boolean {
  if (typeof first === 'string' || typeof last === 'string' || first.chain === undefined) return false;
  const chain = between.reduce((previous, each) => chainAfter(previous, each.name), first.chain);
  return between.every(hasItsFiles) && chainAfter(chain, name) === last.chain;
}

/**
 * Returns the pieces that show how far the log continues each of `bases`, oldest first. The bases must share one log.
 * The `newest` pieces are always read, and the size of their data is checked.
 */
export async function linksOf(store: BackupStore, bases: readonly Backup[], newest: number): Promise<readonly Link[]> {
  const limits = store.repository ? RESTIC : OTHER_STORES;
  const places = bases.flatMap(({ status: { log } }) => (log ? [startOf(log), log] : []));
  if (places.length === 0) return [];
  const pieces = (await piecesOfLog(store, bases[0]!)).filter((each) => places.some((place) => isAfter(each, place)));
  const firsts = places.map((place) => pieces.findIndex((each) => isAfter(each, place)));
  const recent = pieces.length - Math.min(newest, limits.newest);
  // A digest does not show whether a failover discarded writes.
  const isAtFailover = (index: number): boolean =>
    [index - 1, index + 1].some((next) => pieces[next] !== undefined && pieces[next].term !== pieces[index]!.term);
  let wanted = [...pieces.keys()].filter((index) => index >= recent || firsts.includes(index) || isAtFailover(index));
  const most = wanted.length + limits.searched;
  const links = new Map<number, Link>();
  const read = async (index: number): Promise<void> => {
    const piece = pieces[index]!;
    if (!hasItsFiles(piece)) links.set(index, { ...piece, status: 'damaged' });
    else links.set(index, links.size < most ? await readLink(store, piece) : { ...piece, status: 'unread' });
  };
  const indexes = (): number[] => [...links.keys()].sort((a, b) => a - b);
  // Bisect each range that the digests do not vouch for.
  while (wanted.length > 0) {
    while (wanted.length > 0) await Promise.all(wanted.splice(0, limits.atOnce).map(read));
    wanted = indexes().flatMap((index, at, all) => {
      const [previous = -1, link] = [all[at - 1], links.get(index)!];
      if (index === previous + 1 || link.isChained) return [];
      if (!leadsTo(links.get(previous)!, pieces.slice(previous + 1, index), link)) return (previous + index) >> 1;
      links.set(index, { ...link, isChained: true });
      return [];
    });
  }
  return indexes().map((index) => links.get(index)!);
}
