import { parseTime } from '../../base/time.ts';
import { OperationError } from '../base/context.ts';
import { shellQuote } from '../base/text.ts';
import { chainOf, follows, isAfter, type LogPlace, type LogSpan, startOf } from '../databases/log/span.ts';
import type { Backup } from './format.ts';
import { hasItsFiles } from './history/links.ts';
import { withLastMeasured } from './history/measurement-file.ts';
import { piecesOfLog } from './log-pieces.ts';
import { openBackup, type StoredBackup } from './stored.ts';

/**
 * The log pieces from a backup up to a point in time, or to the end of the archive. Empty if no log is archived.
 * @throws OperationError if the log ends before that time; the message gives the latest time that can be restored
 */
export async function logAfter(
  stored: StoredBackup,
  keyFile: string | undefined,
  moment?: string,
  last?: LogPlace,
): Promise<readonly StoredBackup[]> {
  const { store, backup, address } = stored;
  const { log, holdsUntil } = backup.status;
  const all = await piecesOfLog(store, backup);
  if (log === undefined || all.length === 0) return [];
  const pieces: StoredBackup[] = [];
  const spans: LogSpan[] = [];
  const wayTo = (reach?: string): string =>
    reach === undefined ? `perdure restore ${shellQuote(address)}` : `--at ${reach}`;
  // Stop opening pieces once the target time is reached, so that a damaged later piece cannot fail the restore.
  for (const { name, files } of all.filter((each) => isAfter(each, startOf(log)) && !isAfter(each, last ?? each))) {
    const open = async (): Promise<StoredBackup> => {
      if (!hasItsFiles({ files })) throw new Error(`${store.address(name)} has lost a file`);
      return openBackup(store, name, keyFile);
    };
    const piece = await open().catch((cause: Error) => {
      const reach = spans[chainOf(log, spans).count - 1]?.time;
      throw new OperationError(`${cause.message}. For the data before that piece: ${wayTo(reach)}`, { cause });
    });
    const { metadata, status } = piece.backup;
    if (metadata.name !== name || status.log === undefined)
      throw new OperationError(`${piece.address} is not a piece of this log`);
    pieces.push(piece);
    spans.push(status.log);
    if (isAfter(status.log, log) && parseTime(status.log.time) >= parseTime(moment)) break;
  }
  const chain = chainOf(log, spans, moment);
  if (moment === undefined && chain.endsAt === 'end') return withLastMeasured(pieces.slice(0, chain.count), keyFile);
  if (moment !== undefined && chain.endsAt === 'moment') return pieces.slice(0, chain.count);
  const reach = spans[chain.count - 1]?.time;
  const what =
    chain.endsAt === 'gap'
      ? `has a gap after ${reach ?? holdsUntil}, before ${pieces[chain.count]?.address}`
      : `ends at ${reach ?? holdsUntil}, before ${moment}`;
  throw new OperationError(
    `the log of ${backup.spec.statefulSet} ${what}: nothing was changed. For the data until then: ${wayTo(reach)}`,
  );
}

/**
 * Why a replay of these pieces may lack writes that were committed by `moment`. After a failover, the log is the new
 * leader's, and does not show what the old one had acknowledged since its last piece.
 */
export function leaderChangeIn(base: Backup, pieces: readonly Backup[], moment?: string) {
  const [last, previous = base] = [pieces.at(-1), pieces.at(-2)];
  const [before, after] = [previous.status.log, last?.status.log];
  if (before === undefined || after === undefined || !(parseTime(moment) < parseTime(after.time))) return undefined;
  // A log driver has no terms. A backup may be from a follower, but every piece is from the leader.
  if (before.term === after.term && (previous === base || previous.spec.member === last!.spec.member)) return undefined;
  const period = `between ${before.time} and ${after.time}`;
  const hasLostWrites = !follows(before, after);
  const text = hasLostWrites
    ? `a failover ${period} discarded writes, and the data lacks them. For those that are in the store, pass --at ${before.time}`
    : `the leader changed ${period}. If that was a failover, the data lacks the writes that the new leader never received`;
  return { hasLostWrites, text };
}
