// What `restore --protect` decides before it changes anything.

import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { readKeys } from '../backup/age/keys.ts';
import { isWorthAHelper } from '../backup/direct/choose.ts';
import { sourceBytesOf } from '../backup/format.ts';
import { keyIdsOf } from '../backup/history/keys.ts';
import { piecesOfLog } from '../backup/log-pieces.ts';
import type { RestoreOptions } from '../backup/restore/request.ts';
import { type SavedSchedule, savedSchedules } from '../backup/saved-schedules.ts';
import { openBackup, type StoredBackup } from '../backup/stored.ts';
import type { ScheduleSpec } from '../base/backup-schedule.ts';
import { BACKUP_SCHEDULES, type BackupSchedule } from '../base/backup-schedule.ts';
import { type Context, OperationError } from '../base/context.ts';
import { backsUp } from '../workload/schedules.ts';
import { isWorkload, type WorkloadKind } from '../workload/workload.ts';
import { addressOf, jobStoreOf } from './backup-objects.ts';
import { jobSecretsFor, missingSecretsOf } from './job-secrets.ts';
import type { Order } from './options.ts';
import { checkOperator } from './preflight.ts';
import type { RecoverySource } from './recovery-source.ts';
import { recoverySourceOf } from './recovery-source.ts';
import { type LastWrite, lastWriteOf, nextWriteBy, TO_REHEARSE } from './source-silence.ts';

export interface ServingHook {
  /** Called as soon as the database serves, as to point DNS at it. A failure is a harm, and undoes nothing. */
  readonly onServing?: (() => Promise<void>) | undefined;
}

export interface RecoverOptions extends RestoreOptions, ServingHook, Pick<Order, 'identity' | 'storeCa'> {
  /** Where the new backups go. Default: the store that is restored from, once its source is known to be gone. */
  readonly protectStore?: string | undefined;
  /** An existing Secret with the Jobs' variables for the store. Default: one with this process's credentials. */
  readonly credentialsSecret?: string | undefined;
}

export interface RecoveryPlan extends Pick<RecoverySource, 'stored' | 'choice' | 'replaces'> {
  readonly order: Order;
  readonly secrets: readonly KubeObject[];
  /** The RoleBinding that the operator needs in order to enforce the restored DataPolicy. */
  readonly access: readonly KubeObject[];
  /** An earlier command restored the workload, and did not protect it. */
  readonly isRestored: boolean;
  /** The source must not write to the store after `before`, until `deadline`. It is then marked as replaced. */
  readonly silence?: { readonly before: LastWrite; readonly deadline: number };
}

/** The schedules that the last log piece records, which include the edits since the backup. */
export async function schedulesInLog(
  { store, backup }: StoredBackup,
  keyFile: string | undefined,
): Promise<readonly SavedSchedule[] | undefined> {
  const last = (await piecesOfLog(store, backup)).at(-1);
  const piece = last && (await openBackup(store, last.name, keyFile).catch(() => undefined));
  const isNewer = parseTime(piece?.backup.status.holdsUntil) > parseTime(backup.status.holdsUntil);
  const all = piece?.manifests.filter(isWorkload).flatMap(savedSchedules) ?? [];
  return isNewer && all.length > 0 ? all : undefined;
}

/** Prefers a schedule of this store, and then one that ships the log. */
export function chooseSchedule(
  all: readonly SavedSchedule[],
  store: string,
  namespace: string,
): SavedSchedule | undefined {
  const rank = ({ spec }: SavedSchedule): number => (addressOf(spec, namespace) === store ? 2 : 0) + (spec.log ? 1 : 0);
  return all.toSorted((a, b) => rank(b) - rank(a))[0];
}

function workloadIn(
  { backup: { metadata, spec, status }, manifests }: StoredBackup,
  options: RestoreOptions,
): KubeObject {
  const { namespace = metadata.namespace, name = spec.statefulSet, member, test, testIn } = options;
  if (namespace !== metadata.namespace || name !== spec.statefulSet || (member ?? testIn) !== undefined || test)
    throw new OperationError(
      '--protect brings back a lost workload under its own namespace and name. Omit it for a copy, a test or --member',
    );
  const workload = manifests.find((each) => isWorkload(each) && each.metadata.name === name);
  if (workload !== undefined && status.parts === undefined) return workload;
  throw new OperationError(
    "--protect applies to one workload. Omit it, and apply the application's BackupSchedule again",
  );
}

/** How the source is confirmed to be gone. Null if the store cannot show that, and undefined if there is no need. */
async function silenceOf(
  { clock }: Context,
  { stored, restored }: RecoverySource,
  spec: ScheduleSpec | undefined,
  { sourceIsGone }: RecoverOptions,
): Promise<RecoveryPlan['silence'] | null> {
  // A claim is in this cluster, where the restore itself finds out whether the source exists.
  if (stored.address.startsWith('pvc:')) return undefined;
  const before = await lastWriteOf(stored, restored?.uid);
  if (restored !== undefined && before.time > restored.time)
    throw new OperationError(
      `the source has written to the store since it was restored here, so this database may lack its last writes. To get them, restore with --in-place --history ${before.history} instead of --protect, and then repeat this command. To keep this data instead, run "perdure backup" with --take-over, and then "perdure protect". ${TO_REHEARSE}`,
    );
  const deadline = sourceIsGone ? 0 : nextWriteBy(before, spec, clock.now());
  return deadline === null ? null : { before, deadline };
}

/** The Secret that this command creates has the keys of its own key file, which need not be those of the lost Secret. */
function warnOfOtherKeys({ warn }: Context, { backup }: StoredBackup, keyFile: string | undefined): void {
  const { keyIds: before } = backup.spec;
  if (keyFile === undefined || before === undefined) return;
  const now = keyIdsOf(readKeys(keyFile).recipients);
  if (now.join() !== before.join())
    warn(
      'next-step',
      `the backup is encrypted for the keys ${before.join(', ')}, but ${keyFile} has ${now.join(', ')}. The schedule's key Secret is created from that file unless it exists, so add any other recipients to it, and remove retired keys`,
    );
}

const advising =
  (advice: string) =>
  (error: Error): never => {
    throw new OperationError(`${error.message}. ${advice}`);
  };

/** `known` is the backup of a standby that is to be promoted. @throws OperationError */
export async function planRecovery(
  context: Context,
  options: RecoverOptions,
  known?: RecoverySource,
): Promise<RecoveryPlan> {
  const { client, warn } = context;
  const { protectStore, credentialsSecret, keyFile, storageClass } = options;
  const found = known ?? (await recoverySourceOf(context, options));
  const { stored, choice } = found;
  const workload = workloadIn(stored, options);
  const { namespace } = stored.backup.metadata;
  // The new volumes may not have been measured yet.
  const allowMovers = isWorthAHelper('auto', sourceBytesOf(stored.backup));
  const subject = { namespace, name: stored.backup.spec.statefulSet, kind: workload.kind as WorkloadKind };
  const { access } = await checkOperator(context, subject).catch(advising('To restore the data first, omit --protect'));
  const { items } = await client.list<BackupSchedule>({ ...BACKUP_SCHEDULES, namespace });
  const existing = items.find((each) => backsUp(each, workload));
  if (
    existing !== undefined &&
    (protectStore ?? credentialsSecret ?? options.identity ?? options.storeCa) !== undefined
  )
    throw new OperationError(
      `BackupSchedule ${existing.metadata.name} exists, and would keep its own store and credentials. Delete it, or omit --protect-store, --credentials-secret, --identity and --store-ca`,
    );

  const source = stored.store.address('').replace(/\/+$/, '');
  const all = (await schedulesInLog(stored, keyFile)) ?? savedSchedules(workload);
  const saved = chooseSchedule(all, source, namespace);
  warnOfOtherKeys(context, stored, keyFile);
  const common = { stored, choice, access, replaces: found.replaces, isRestored: found.restored !== undefined };
  const unknown = `the store does not show whether ${namespace}/${subject.name} still backs up into it from another cluster`;
  if (existing !== undefined) {
    const isShared = addressOf(existing.spec, namespace).replace(/\/+$/, '') === source;
    const isPromotion = known !== undefined;
    const silence = isShared || isPromotion ? await silenceOf(context, found, saved?.spec, options) : undefined;
    if (silence === null && isPromotion) throw new OperationError(`${unknown}. If it is gone, pass --source-is-gone`);
    if (silence === null)
      warn(
        'next-step',
        `${unknown}, so that one is not marked as replaced. If it is gone, run this again with --source-is-gone`,
      );
    const secrets = isShared ? await missingSecretsOf(context, existing, keyFile) : [];
    return { ...common, order: subject, secrets, ...(silence && { silence }) };
  }
  const store = await Promise.resolve()
    .then(() => addressOf(jobStoreOf(protectStore ?? source, namespace), namespace))
    .catch(advising('Name one with --protect-store'));
  for (const { name } of all.filter((each) => each !== saved))
    warn('next-step', `only one schedule is set up again. Apply BackupSchedule ${name} yourself`);
  const wanted = {
    ...subject,
    store,
    saved,
    credentialsSecret: credentialsSecret ?? found.jobAccess?.credentialsSecret,
    keyFile,
    identity: options.identity ?? found.jobAccess?.identity,
    storeCa: options.storeCa ?? found.jobAccess?.storeCa,
  };
  const { names, secrets } = await jobSecretsFor(context, wanted);
  // The earlier retention rules are unknown, and the default ones could delete what those kept.
  const keepsAll = saved === undefined && store === source;
  if (saved === undefined)
    context.note(
      `the backup records no schedule, so the new one has the default times${keepsAll ? ', and deletes nothing until you add spec.retention' : ''}`,
    );
  const plan = {
    ...common,
    order: { ...subject, ...names, store, saved, keepsAll, allowMovers, testStorageClass: storageClass },
    secrets,
  };
  const silence = store === source ? await silenceOf(context, found, saved?.spec, options) : undefined;
  if (silence === null) throw new OperationError(`${unknown}. If it is gone, pass --source-is-gone. ${TO_REHEARSE}`);
  return { ...plan, ...(silence && { silence }) };
}
