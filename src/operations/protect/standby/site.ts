// Reaches a store as the Jobs of a Standby or a BackupSchedule do, so that a cut-over needs no credentials or key.

import type { KubeObject } from '../../../schema/object.ts';
import { withBorrowedKey, withBorrowedStore } from '../../backup/stores/borrowed.ts';
import type { BackupStore } from '../../backup/stores/store.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import type { StandbySpec } from '../../base/standby.ts';
import { accessOf } from '../../jobs/borrowed.ts';
import { readEntries } from '../../schedules/store-entries.ts';

type Owner = KubeObject & { readonly spec: StandbySpec };

export async function withStoreOf<T>(
  context: Context,
  owner: Owner,
  work: (store: BackupStore) => Promise<T>,
): Promise<T> {
  const { store } = owner.spec;
  const unusable = failedTo(
    context,
    `nothing was changed: this host cannot reach ${store} with the settings of ${owner.kind} ${owner.metadata.name}`,
  );
  return withBorrowedStore(store, await accessOf(context, owner), unusable, work);
}

/** `work` gets a temporary file with the key, if there is one. */
export async function withKeyOf<T>(
  context: Context,
  { metadata, spec }: Owner,
  work: (keyFile: string | undefined) => Promise<T>,
): Promise<T> {
  if (spec.encryptionKey === undefined) return work(undefined);
  const { secret, key = 'key' } = spec.encryptionKey;
  const { [key]: text } = await readEntries(context, metadata.namespace ?? '', secret);
  if (text === undefined) throw new OperationError(`Secret ${secret} has no entry "${key}"`);
  return withBorrowedKey(text, work);
}
