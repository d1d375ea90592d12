// Chooses where `upgrade` and `migrate` put their backup: with the schedule's backups, or else on a claim beside the database.

import { addQuantity, formatQuantity } from '../../base/quantity.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { withLentKey } from '../backup/age/keys.ts';
import { claimAddress } from '../backup/claim-store/address.ts';
import { type StoreOptions, withStore } from '../backup/claim-store/with-store.ts';
import { withBorrowedStore } from '../backup/stores/borrowed.ts';
import type { BackupStore } from '../backup/stores/store.ts';
import { BACKUP_SCHEDULES, type BackupSchedule } from '../base/backup-schedule.ts';
import { type Context, contextOf, failedTo, type OperationContext, OperationError } from '../base/context.ts';
import { nullIfMissing } from '../base/reads.ts';
import { deleteClaim } from '../custody/effects.ts';
import { justCreated } from '../custody/permits.ts';
import { scheduleAccess } from '../jobs/borrowed.ts';
import { readEntries } from '../schedules/store-entries.ts';
import { claimIn } from '../workload/pods/claims.ts';
import { backsUp, isOfWorkload } from '../workload/schedules.ts';
import { resourceOf, type WorkloadKind } from '../workload/workload.ts';
import { addressOf } from './backup-objects.ts';

export interface ChangeStoreOptions extends StoreOptions {
  readonly name: string;
  readonly kind?: WorkloadKind | undefined;
  /** The store that the user has named. */
  readonly backupTo?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly credentialsFrom?: string | undefined;
  readonly dryRun?: boolean | undefined;
  /** A Job runs the change, and opens the store itself. */
  readonly inCluster?: boolean | undefined;
}

/** The options that these become for the change. */
export interface ChangeStore {
  readonly store: string | BackupStore;
  readonly keyFile: string | undefined;
  readonly withSecrets?: boolean | undefined;
  readonly credentialsFrom?: string | undefined;
}

const ELSEWHERE = 'To back up to another store, pass --backup-to';

/** Prefers a schedule that encrypts, then one that runs, then the workload's own. */
export function scheduleOf(schedules: readonly BackupSchedule[], workload: KubeObject): BackupSchedule | undefined {
  const rank = (each: BackupSchedule): number =>
    4 * Number(each.spec.encryptionKey !== undefined) + 2 * Number(!each.spec.suspend) + Number(isOfWorkload(each));
  return schedules.filter((each) => backsUp(each, workload)).toSorted((a, b) => rank(b) - rank(a))[0];
}

async function withKey<T>(
  context: Context,
  { namespace, keyFile }: ChangeStoreOptions,
  schedule: BackupSchedule | undefined,
  work: (keyFile: string | undefined) => Promise<T>,
): Promise<T> {
  if (keyFile !== undefined || schedule?.spec.encryptionKey === undefined) return work(keyFile);
  const { secret, key = 'key' } = schedule.spec.encryptionKey;
  const unreadable = `the key of BackupSchedule ${schedule.metadata.name} cannot be read, so pass --key-file`;
  const { [key]: text } = await readEntries(context, namespace, secret).catch(failedTo(context, unreadable));
  if (text === undefined) throw new OperationError(`${unreadable}: Secret ${secret} has no entry "${key}"`);
  return withLentKey(`KEY-OF-SECRET-${secret}`, text, work);
}

/** Twice the size of a member's claims. */
async function sizeFor(context: Context, { metadata, spec }: KubeObject): Promise<string> {
  const volumes: readonly { persistentVolumeClaim?: { claimName: string } }[] = spec.template.spec.volumes ?? [];
  const names = volumes.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
  const templates: readonly KubeObject[] = spec.volumeClaimTemplates ?? [];
  const first = (template: KubeObject): string =>
    `${template.metadata.name}-${metadata.name}-${spec.ordinals?.start ?? 0}`;
  const claims = await Promise.all(
    [...names, ...templates.map(first)].map((name) => claimIn(context, metadata.namespace ?? '', name)),
  );
  const sizes: readonly string[] = claims.flatMap((claim) => claim?.spec.resources.requests?.storage ?? []);
  return [...sizes, ...sizes].reduce((sum, each) => formatQuantity(addQuantity(sum, each)), sizes[0] ? '0' : '10Gi');
}

/** Creates the claim if it is missing, and deletes it again if the change stores nothing. */
async function withOwnClaim<T>(
  context: Context,
  options: ChangeStoreOptions,
  workload: KubeObject,
  work: (store: string | BackupStore) => Promise<T>,
): Promise<T> {
  const { namespace } = options;
  const name = `perdure-backups-${options.name}`;
  const address = claimAddress({ claim: name, namespace, path: [] });
  if (options.dryRun) return work(address);
  const target = { ...PERSISTENT_VOLUME_CLAIMS, namespace };
  const spec = {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: await sizeFor(context, workload) } },
  };
  const manifest = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name, namespace }, spec };
  const created =
    (await claimIn(context, namespace, name)) === null
      ? await context.client
          .create<KubeObject>(target, manifest)
          .catch(failedTo(context, `claim ${name} cannot be created for the backup. ${ELSEWHERE}`))
      : undefined;
  if (options.inCluster) return work(address);
  let isEmpty = true;
  try {
    return await withStore(address, { ...options, writes: true }, context, async (store) => {
      isEmpty = false;
      return work(store).finally(async () => {
        const listing = await (store as BackupStore).list('').catch(() => null);
        isEmpty = listing?.size === 0;
      });
    });
  } finally {
    if (created !== undefined && isEmpty)
      await deleteClaim(context, created, justCreated(created, { holdsData: !isEmpty }));
  }
}

/**
 * Runs a change with the store and key for its backup. By default, those are the ones of the workload's BackupSchedule.
 * Without a schedule, the backup stays in the namespace, on the claim `perdure-backups-NAME`.
 * @throws OperationError
 */
export async function withChangeStore<T>(
  options: ChangeStoreOptions,
  given: OperationContext,
  work: (chosen: ChangeStore) => Promise<T>,
): Promise<T> {
  const context = contextOf(given);
  const { namespace, name, backupTo, credentialsFrom } = options;
  const workload = await context.client
    .get<KubeObject>({ ...resourceOf(options), namespace }, name)
    .catch(nullIfMissing);
  const hasChosenAll = backupTo !== undefined && options.keyFile !== undefined;
  const schedules = await context.client
    .list<BackupSchedule>({ ...BACKUP_SCHEDULES, namespace })
    .catch((error: unknown) => (hasChosenAll ? null : nullIfMissing(error)))
    .catch(failedTo(context, 'it is not known whether backups must be encrypted, so pass --backup-to and --key-file'));
  const candidates = (schedules?.items ?? []).filter(({ metadata }) =>
    [undefined, metadata.name].includes(credentialsFrom),
  );
  // A migration that is being resumed may have replaced the workload.
  const schedule = scheduleOf(
    candidates,
    workload ?? ({ kind: options.kind, metadata: { name, namespace } } as KubeObject),
  );
  const opensNothing = options.dryRun || options.inCluster;
  return withKey(context, options, schedule, async (keyFile) => {
    const use = (store: string | BackupStore): Promise<T> => work({ store, keyFile });
    if (backupTo !== undefined)
      return opensNothing ? use(backupTo) : withStore(backupTo, { ...options, writes: true }, given, use);
    if (schedule === undefined)
      return workload === null
        ? use(claimAddress({ claim: `perdure-backups-${name}`, namespace, path: [] }))
        : withOwnClaim(context, options, workload, use);
    const address = addressOf(schedule.spec, namespace);
    const settings = { keyFile, withSecrets: schedule.spec.backup.withSecrets };
    const scheduleName = schedule.metadata.name ?? '';
    if (opensNothing) return work({ ...settings, store: address, credentialsFrom: scheduleName });
    const useShared = (store: string | BackupStore): Promise<T> => work({ ...settings, store });
    if (address.startsWith('pvc:')) return withStore(address, { ...options, writes: true }, given, useShared);
    const unreachable = `the store of BackupSchedule ${scheduleName} cannot be used from here. To use it from the cluster, pass --in-cluster. ${ELSEWHERE}`;
    const access = await scheduleAccess(context, { namespace, name: scheduleName }).catch(
      failedTo(context, unreachable),
    );
    return withBorrowedStore(address, access, failedTo(context, unreachable), useShared);
  });
}
