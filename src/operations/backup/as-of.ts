// Reading a store as of an earlier time, and suggesting that to a user whose backups have gone.
import { OperationError } from '../base/context.ts';
import { logsOf } from './log-pieces.ts';
import { momentOf } from './restore/moment.ts';
import { AccessDenied, type BackupStore } from './stores/store.ts';

/** The store as it was at `time`, which has a time zone; or the store itself without a time. @throws OperationError */
export function storeAsOf(store: BackupStore, time: string | undefined): BackupStore {
  if (time === undefined) return store;
  const moment = Date.parse(momentOf(time, '--as-of'));
  if (store.asOf !== undefined) return store.asOf(moment);
  throw new OperationError(
    `--as-of needs an s3://, az:// or gs:// store, and ${store.address('')} is none. To recover a database to a point in time, use --at`,
  );
}

/** What to tell a user who finds no backup, or none of this name. Undefined if the bucket has no earlier versions of any. */
export async function adviceAfterLoss(store: BackupStore, name?: string): Promise<string | undefined> {
  if (store.present !== undefined) return undefined;
  try {
    const time = await store.timeBeforeLoss?.(name === undefined ? [''] : [name, logsOf(name)]);
    if (time === undefined) return undefined;
    return `The bucket has earlier versions of deleted or overwritten backups. To read them, add --as-of ${new Date(time).toISOString()}`;
  } catch (error) {
    // Some stores cannot list versions, and the caller has its own result to report.
    if (!(error instanceof AccessDenied)) return undefined;
    return 'If backups were deleted from a versioned bucket, --as-of TIME reads them. That needs the permission to list versions';
  }
}
