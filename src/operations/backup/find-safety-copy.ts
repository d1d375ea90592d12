import type { Context } from '../base/context.ts';
import { withBackup, withStore } from './claim-store/with-store.ts';
import { describedIn } from './description.ts';
import { checkStoredFiles } from './stored.ts';
import { type BackupStore, needsTrust, openStore, storeOf } from './stores/index.ts';

async function whyNotWhole(store: BackupStore, name: string): Promise<string | undefined> {
  if (!(await store.list(name)).has(name)) return 'it is not there';
  await checkStoredFiles(store, name, await describedIn(store, name));
  return undefined;
}

/**
 * Why the backup that a record in the cluster names is not known to be intact. Other users may write
 * such a record, so a restic repository is opened only if this user names it as `given`.
 */
export async function whyCopyIsUnproved(
  context: Context,
  { address, namespace }: { readonly address: string; readonly namespace: string },
  given: string | BackupStore | undefined,
): Promise<string | undefined> {
  const lookIn = async (store: string | BackupStore) =>
    whyNotWhole(typeof store === 'string' ? await openStore(store) : store, address.replace(/.*[/:\\]/, ''));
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
