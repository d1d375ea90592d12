import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { parseTime } from '../../base/time.ts';
import { chainOf, isAfter, type LogSpan, startOf } from '../../operations/backup/index.ts';
import { shellQuote } from '../../operations/why/words.ts';
import { UserError } from '../output.ts';
import { KeptBackup } from './kept.ts';
import { piecesOfLog } from './log-pieces.ts';

/**
 * The pieces of the log that lead from a backup to a moment, or as far as the store goes; none where no log is kept.
 * @throws UserError where they do not get there, with what can be had
 */
export async function logAfter(
  kept: KeptBackup,
  keyFile: string | undefined,
  moment?: string,
): Promise<readonly KeptBackup[]> {
  const { store, backup, address } = kept;
  const { log, holdsUntil } = backup.status;
  const all = await piecesOfLog(store, backup);
  if (log === undefined || all.length === 0) return [];
  const pieces: KeptBackup[] = [];
  const spans: LogSpan[] = [];
  // No further than needed: what is damaged after the moment does not matter.
  for (const { name } of all.filter((each) => isAfter(each, startOf(log)))) {
    const piece = await KeptBackup.named(store, name, keyFile);
    const { metadata, status } = piece.backup;
    if (metadata.name !== name || status.log === undefined)
      throw new UserError(`${piece.address} is no piece of this log`);
    pieces.push(piece);
    spans.push(status.log);
    if (isAfter(status.log, log) && parseTime(status.log.time) >= parseTime(moment)) break;
  }
  const chain = chainOf(log, spans, moment);
  if (chain.endsAt === (moment === undefined ? 'end' : 'moment')) return pieces.slice(0, chain.count);
  const reach = spans[chain.count - 1]?.time;
  const what =
    chain.endsAt === 'gap'
      ? `has a gap after ${reach ?? holdsUntil}, before ${pieces[chain.count]?.address}`
      : `ends at ${reach ?? holdsUntil}, before ${moment}`;
  const way = reach === undefined ? `perdure restore ${shellQuote(address)}` : `--at ${reach}`;
  throw new UserError(
    `the log of ${backup.spec.statefulSet} ${what}: nothing was changed. For the data until then: ${way}`,
  );
}

/** What the database printed for each of them, one after the other. */
export function contentOf(pieces: readonly KeptBackup[]): Readable {
  async function* all(): AsyncGenerator<Buffer> {
    // An error ends the last stream, and is thrown here.
    for (const piece of pieces) yield* pipeline(piece.data(), createGunzip(), () => {});
  }
  return Readable.from(all());
}
