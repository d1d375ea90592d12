// Records the database's log positions before and after a backup. Point-in-time recovery needs them to replay the
// archived log onto that backup.

import type { Context } from '../base/context.ts';
import { lastingUid } from '../base/set-identity.ts';
import type { FinishSpan, ReadSpan, StoredEnd } from '../databases/log/method.ts';
import type { LogSpan } from '../databases/log/span.ts';
import { backupsOfSet } from './catalog.ts';
import { describedIn } from './description.ts';
import type { Backup } from './format.ts';
import { logsOf, piecesIn } from './log-pieces.ts';
import { logSourceOf } from './log-source.ts';
import type { Source } from './source.ts';
import { AccessDenied, type BackupStore, DESCRIPTION } from './stores/store.ts';

export const endsOf = (backups: readonly Backup[]): readonly (LogSpan & StoredEnd)[] =>
  backups.flatMap(({ metadata: { name }, status: { log } }) => (log ? { ...log, name } : []));

export const spansIn =
  (store: BackupStore): ReadSpan =>
  async (name) =>
    // A piece that cannot be read has no known span.
    (await describedIn(store, name).catch(() => undefined))?.status.log;

/** The ends of a workload's backups, newest first, and then those of its pieces. Write-only credentials see none. */
async function storedEnds(store: BackupStore, { set }: Source): Promise<readonly StoredEnd[]> {
  const own = { statefulSet: set.metadata.name ?? '', uid: lastingUid(set) };
  try {
    const pieces = piecesIn(await store.list(logsOf(own.statefulSet)), own);
    return [...endsOf(await backupsOfSet(store, own)), ...pieces.filter(({ files }) => files.includes(DESCRIPTION))];
  } catch (error) {
    if (error instanceof AccessDenied) return [];
    throw error;
  }
}

async function hasPieces(store: BackupStore, { set }: Source): Promise<boolean> {
  const own = { statefulSet: set.metadata.name ?? '', uid: lastingUid(set) };
  return store.list(logsOf(own.statefulSet)).then(
    (listing) => piecesIn(listing, own).length > 0,
    // A store that cannot be listed may have some.
    () => true,
  );
}

/**
 * Starts recording the backup's position in the log. Call this before the copy. The backup is useful without that, so a
 * failure is a harm only if the log is being shipped.
 */
export async function beginSpan(context: Context, source: Source, store: BackupStore): Promise<FinishSpan> {
  const { log } = source.commands;
  const report = async (error: Error): Promise<undefined> => {
    context.signal.throwIfAborted();
    const text = `point-in-time recovery cannot start from this backup: ${error.message}`;
    if (await hasPieces(store, source)) context.harm('lost-data', text);
    else context.note(text);
  };
  const finish = await log
    ?.beginSpan(logSourceOf(source.member), () => storedEnds(store, source), spansIn(store))
    .catch(report);
  return async (copy) => finish?.(copy).catch(report);
}
