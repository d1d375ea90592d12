import type { Context } from '../base/context.ts';
import { hasItsSize } from './catalog.ts';
import { withBackup, withStore } from './claim-store/with-store.ts';
import { describedIn } from './description.ts';
import { type BackupStore, needsTrust, openStore, storeOf } from './stores/index.ts';

async function whyNotIn(store: BackupStore, name: string): Promise<string | undefined> {
  if (!(await store.list(name)).has(name)) return 'it is not there';
  return (await hasItsSize(store, await describedIn(store, name)))
    ? undefined
    : 'some of its files are gone or cut short';
}

/**
 * Why the backup that a record in the cluster names is not known to exist, with all its files. Other users may write
 * such a record, so a restic repository is opened only if this user names it as `given`.
 */
export async function whyCopyIsMissing(
  context: Context,
  { address, namespace }: { readonly address: string; readonly namespace: string },
  given: string | BackupStore | undefined,
): Promise<string | undefined> {
  const lookIn = async (store: string | BackupStore) =>
    whyNotIn(typeof store === 'string' ? await openStore(store) : store, address.replace(/.*[/:\\]/, ''));
  try {
    if (typeof given === 'string') return await withStore(given, { namespace }, context, lookIn);
    if (given !== undefined) return await lookIn(given);
    if (needsTrust(address)) return 'a restic repository is opened only if you name it';
    return await withBackup(address, { namespace }, context, async (backup) =>
      lookIn((typeof backup === 'string' ? await storeOf(backup) : backup).store),
    );
  } catch (error) {
    context.signal.throwIfAborted();
    return (error as Error).message;
  }
}
