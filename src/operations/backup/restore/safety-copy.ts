// Backs up the data that an in-place restore replaces.

import { parseTime, rfc3339 } from '../../../base/time.ts';
import { type Context, OperationError, SILENT } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import type { Replaced } from '../../custody/record.ts';
import { replacedSetIn } from '../../custody/swap/interrupted.ts';
import { hasStaleReplica } from '../../custody/swap/stale-replicas.ts';
import type { Backups } from '../../custody/volume-sets/set.ts';
import { parkedName } from '../../custody/volume-sets/set.ts';
import { objectsOf, setsIn } from '../../custody/volume-sets/store.ts';
import { backupMethodOf } from '../../databases/backup-methods.ts';
import { pauseWritesOf, savesMemory } from '../../databases/day-two.ts';
import { fileCopyRuleFor } from '../../databases/file-copies.ts';
import { hasOwnBackup } from '../../databases/profile.ts';
import { containerFor } from '../../members/index.ts';
import { responds } from '../../members/verdicts.ts';
import { clusterAccess } from '../../workload/cluster-access.ts';
import { type Workload, workloadOf } from '../../workload/database.ts';
import { OtherTopology } from '../../workload/leader.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { isWithin, surveyOf } from '../../workload/survey.ts';
import { memberOf } from '../../workload/transfer/member.ts';
import { offClaims, volumesOf } from '../../workload/volumes.ts';
import { firstMember, referenceTo, runningPods } from '../../workload/workload.ts';
import { freeName } from '../backup.ts';
import type { Backup } from '../format.ts';
import { hasPassed } from '../retention.ts';
import type { SaveOptions, SaveOrder } from '../save.ts';
import { saveClaims } from '../save-claims.ts';
import { saveDatabase } from '../save-database.ts';
import { saveOwnBackup } from '../save-workload.ts';
import { openDestination, openSource, type Source } from '../source.ts';
import { presentOf } from '../stores/store.ts';
import { currentOf } from './in-place.ts';
import { withWritesPaused } from './pause-writes.ts';
import { recordSafetyCopy, warnOfUnsaved } from './record.ts';
import type { Run } from './run.ts';

interface VolatileData extends Partial<Pick<Backups, 'staleReplicas'>> {
  /** The path or URL of the database's backup. Present only if the claims alone cannot bring the data back. */
  readonly address?: string | undefined;
  /** The UID of the pod that was backed up. */
  readonly pod?: string | undefined;
}

async function saveCopy(run: Run, save: (order: SaveOrder) => Promise<Backup>, isExtra = false) {
  const { context, stored, target, keyFile, moverImage, patienceMs: pendingTimeoutMs } = run;
  const destination = await openDestination({ store: presentOf(stored.store), keyFile });
  const { replaced, safetyCopy } = run.journal.state;
  // Files that are half loaded, or lack some data, must not pass for the newest copy of the replaced data.
  const when = isExtra || (replaced !== undefined && safetyCopy !== undefined) ? 'during' : 'before';
  const named = await freeName(context, destination.store, `${target.set.metadata.name}-${when}-restore`);
  const withSecrets = target.objects.some(({ kind }) => kind === 'Secret');
  // This backup may become the only copy of the data. `isSafetyCopy` therefore makes the mover pods read all of it
  // back, including data that restic reuses from earlier backups.
  const options = { moverImage, pendingTimeoutMs, withSecrets, isSafetyCopy: true };
  const copy = await save({ destination, ...named, options });
  if (!hasPassed(copy)) throw new Error('it could not be read back');
  return { status: copy.status, address: stored.store.address(named.name) };
}

/** Saves the manifests and claims of a stopped workload, and returns the address of that backup. */
export async function saveFiles(
  run: Run,
  set: StatefulSet,
  claims: readonly string[],
  stopped: Partial<Pick<SaveOrder, 'kept' | 'leaderRecords' | 'holdsUntil'>>,
  isExtra = false,
): Promise<string> {
  const workload = { set, profile: run.target.profile };
  const { address } = await saveCopy(
    run,
    (order) => saveClaims(run.context, workload, { ...order, ...stopped, neededClaims: claims }, 'safety-copy'),
    isExtra,
  );
  return address;
}

const isUp = async (context: Context, set: StatefulSet): Promise<boolean> =>
  set.spec.replicas !== 0 &&
  runningPods(set, await podsIn(context, set.metadata.namespace ?? '')).some(({ status }) =>
    status.containerStatuses?.some(({ state }) => state?.running !== undefined),
  );

const areOnClaims = (
  set: StatefulSet,
  places: readonly { readonly volume?: string | undefined }[] | undefined,
): boolean => places !== undefined && offClaims(volumesOf(set, ''), places) === undefined;

function unlessCluster(error: unknown): OtherTopology {
  if (error instanceof OtherTopology) return error;
  throw error;
}

async function respondingMembers(context: Context, { set, profile, leader }: Source) {
  const { members } = await clusterAccess(context, set, profile).facts();
  return [leader.facts, ...members.filter((each) => responds(each) && each.name !== leader.facts.name)];
}

async function saveRunningCluster(
  run: Run,
  workload: Pick<Source, 'set' | 'profile'>,
): Promise<Pick<Replaced, 'databaseCopy' | 'filesSuffice'>> {
  const { context, target } = run;
  const { members } = await clusterAccess(context, workload.set, workload.profile).facts();
  const isOnlyCopy =
    pauseWritesOf(workload.profile.name) !== undefined &&
    !(members.every(({ persistent }) => persistent) && mountsClaimsAt(workload, target.storage.dataPaths));
  const save = (options: SaveOptions = {}) =>
    saveCopy(run, (order) => saveOwnBackup(context, workload, { ...order, options: { ...order.options, ...options } }));
  const { status, address } = await (isOnlyCopy
    ? withWritesPaused(context, workload, members.filter(responds), () => save({ counts: false }))
    : save());
  const isOnDisk = !backupMethodOf(workload.profile)?.isInMemory;
  const persists =
    members.length > 0 &&
    members.every(({ persistent = isOnDisk }) => persistent) &&
    areOnClaims(workload.set, status.inventory?.locations);
  return { databaseCopy: address, filesSuffice: persists ? 'after-shutdown' : 'never' };
}

/**
 * Whether it is safe to stop the database and copy its claims, as a fallback when its backup driver refuses to take a
 * backup. That is safe only if every running member reports that its data is on claims.
 */
export async function canCopyFilesInstead(context: Context, { set, profile }: Workload): Promise<boolean> {
  const survey = backupMethodOf(profile)?.surveyOfFiles;
  if (profile === undefined || survey === undefined) return false;
  if (fileCopyRuleFor(set, profile)?.needs === 'never') return false;
  const pods = runningPods(set, await podsIn(context, set.metadata.namespace ?? ''));
  for (const pod of pods) {
    const container = containerFor(set, profile, pod.spec.containers)!;
    // A failed survey counts as data outside the claims.
    const found = await surveyOf(memberOf(context, set, profile, nameOf(pod)), survey, container).catch(() => null);
    if (!found?.data.length || !areOnClaims(set, found.data)) return false;
  }
  return pods.length > 0;
}

const notSaved = (set: StatefulSet, cause: Error): OperationError =>
  new OperationError(
    `nothing was changed, because the running database could not be saved: ${cause.message}. To restore and keep only its files, stop it first: kubectl scale ${referenceTo(set)} -n ${set.metadata.namespace} --replicas=0`,
    { cause },
  );

/** Takes a database-native backup if the database is running. @throws OperationError if the backup fails */
export async function saveRunningDatabase(
  run: Run,
  set: StatefulSet,
): Promise<Pick<Replaced, 'databaseCopy' | 'filesSuffice'> & Omit<VolatileData, 'address'>> {
  const { context } = run;
  const workload = await workloadOf(context, set);
  if (!hasOwnBackup(workload.profile) || !(await isUp(context, set))) return {};
  if (backupMethodOf(workload.profile)?.partial) return {};
  try {
    const source = await openSource(context, workload).catch(unlessCluster);
    if (source instanceof OtherTopology) return await saveRunningCluster(run, { ...workload, profile: source.profile });
    const { persistent = true, name: leader } = source.leader.facts;
    const isOnlyCopy =
      savesMemory(source.commands) && !(persistent && mountsClaimsAt(workload, run.target.storage.dataPaths));
    const save = (options: SaveOptions = {}) =>
      saveCopy(run, (order) => saveDatabase(context, source, { ...order, options: { ...order.options, ...options } }));
    // Counting runs a script, which would wait for the end of the pause.
    const { status, address: databaseCopy } = await (isOnlyCopy
      ? withWritesPaused(context, source, await respondingMembers(context, source), () => save({ counts: false }))
      : save());
    const pod = source.leader.pod.metadata.uid;
    if (!persistent || !areOnClaims(set, status.inventory?.locations))
      return { databaseCopy, filesSuffice: 'never', pod };
    if (!savesMemory(source.commands)) return { databaseCopy, filesSuffice: 'always' };
    if (!hasStaleReplica(set, await clusterAccess(context, set, source.profile).facts()))
      return { databaseCopy, filesSuffice: 'after-shutdown' };
    const filesSuffice = leader === firstMember(set) ? 'after-shutdown' : 'never';
    return { databaseCopy, filesSuffice, pod, staleReplicas: { leader, backup: databaseCopy } };
  } catch (error) {
    context.signal.throwIfAborted();
    if (await canCopyFilesInstead(context, workload)) {
      context.warn(
        'fallback',
        `only the files of the running database are saved, because its own backup failed: ${(error as Error).message}`,
      );
      return {};
    }
    throw notSaved(set, error as Error);
  }
}

function mountsClaimsAt({ set, profile }: Workload, paths: readonly string[]): boolean {
  const mounts = (containerFor(set, profile)?.volumeMounts ?? [])
    .map(({ name: volume, mountPath }) => ({ volume, path: mountPath.replace(/\/+$/, '') }))
    .sort((a, b) => b.path.length - a.path.length);
  const places = paths.map((path) => mounts.find((mount) => isWithin(path, mount.path)) ?? {});
  return mounts.some((mount) => areOnClaims(set, [mount])) && areOnClaims(set, places);
}

/**
 * Whether the database keeps its data on claims. If the database cannot be queried for its data paths, the paths in the
 * backup are compared with the container's mounts instead.
 */
async function keepsDataOnClaims(
  { context, target }: Pick<Run, 'context' | 'target'>,
  workload: Workload,
): Promise<boolean> {
  const { set, profile } = workload;
  if (savesMemory(backupMethodOf(profile))) return false;
  const surveyed = async (): Promise<boolean> => {
    const { leader, member, commands } = await openSource({ ...context, ...SILENT, report() {} }, workload);
    const container = containerFor(set, profile, leader.pod.spec.containers)!;
    const survey = commands.survey && (await surveyOf(member, commands.survey, container));
    return leader.facts.persistent !== false && areOnClaims(set, survey?.data);
  };
  // A database that is down cannot say where its files are, so the backup's paths stand in.
  return surveyed().catch(() => mountsClaimsAt(workload, target.storage.dataPaths));
}

/**
 * Backs up the running database if stopping it may lose data, because the data may be in memory or outside its claims.
 * Returns undefined if no backup was taken.
 */
export async function saveVolatileData(run: Run): Promise<VolatileData | undefined> {
  const { context, target } = run;
  const set = await currentOf(context, target);
  if (set === null || !(await isUp(context, set))) return undefined;
  const workload = await workloadOf(context, set);
  if (!hasOwnBackup(workload.profile) || (await keepsDataOnClaims(run, workload))) return undefined;
  const { databaseCopy: address, filesSuffice, pod, staleReplicas } = await saveRunningDatabase(run, set);
  if (address === undefined) return undefined;
  context.note(`the database as it ran before the stop is in ${address}`);
  return filesSuffice === 'never' ? { address, pod, staleReplicas } : { staleReplicas };
}

/**
 * For a dry run: if the restore would back up the running database, checks that there is a leader to back up.
 * @throws OperationError
 */
export async function checkCanSave(run: Omit<Run, 'journal'>): Promise<void> {
  const { context, target } = run;
  const set = await currentOf(context, target);
  if (set === null || !(await isUp(context, set))) return;
  const workload = await workloadOf(context, set);
  const { profile } = workload;
  if (!hasOwnBackup(profile) || backupMethodOf(profile)?.partial) return;
  if (!target.mode.reusesVolumes && (await keepsDataOnClaims(run, workload))) return;
  await openSource({ ...context, report() {} }, workload).catch((error: Error) => {
    context.signal.throwIfAborted();
    if (!(error instanceof OtherTopology)) throw notSaved(set, error);
  });
  context.note('the running database is backed up before it stops. A dry run does not try that backup');
}

/**
 * Backs up the replaced volumes. A failure is only a warning, because the restore succeeded and the replaced volumes
 * still exist.
 */
export async function saveKeptVolumes(run: Run): Promise<void> {
  const { context, target, journal } = run;
  const { safetyCopy } = journal.state;
  try {
    const kept = replacedSetIn(await setsIn(context, target.namespace), journal.state)!;
    // A backup of the running database has none of the other files on its volumes.
    if (safetyCopy !== undefined && safetyCopy !== kept.memoryCopy) return recordSafetyCopy(run, kept, safetyCopy);
    const { workload, workloadUid: uid, bindings, id, leaderRecords, createdAt } = kept;
    const names = bindings.flatMap(({ claim, volume }) => (volume === undefined ? [] : nameOf(claim)));
    if (names.length === 0) return context.note('the replaced claims had no volumes, so there are no files to save');
    const set = typed({ ...workload, metadata: { ...workload.metadata, ...(uid && { uid }) } });
    const claims = new Map(names.map((name) => [parkedName(name, id), name]));
    const files = await saveFiles(run, set, names, {
      kept: { claims, objects: await objectsOf(context, kept) },
      leaderRecords,
      holdsUntil: rfc3339(parseTime(createdAt)),
    });
    if (safetyCopy === undefined) await journal.save({ safetyCopy: files });
    else context.note(`the files of the previous volumes are in ${files}`);
    await recordSafetyCopy(run, kept, files);
  } catch (error) {
    warnOfUnsaved(run);
    context.warn(
      'guarded',
      `the replaced data is only on the kept volumes, because its safety copy failed: ${(error as Error).message}`,
    );
  }
}
