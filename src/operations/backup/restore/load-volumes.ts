import { PERSISTENT_VOLUME_CLAIMS, PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { failedTo, OperationError } from '../../base/context.ts';
import { counted } from '../../base/text.ts';
import { create, isMarked } from '../../custody/created.ts';
import { type Mover, Movers } from '../../movers/mover.ts';
import { claimIn } from '../../workload/pods/claims.ts';
import { CommandFailed } from '../../workload/transfer/transfer.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { firstMember } from '../../workload/workload.ts';
import { snapshotsOf } from '../description.ts';
import { mayLoadDirectly } from '../direct/load.ts';
import { archiveCommand, isEmpty, loadSnapshot } from '../volumes/commands.ts';
import { CheckFailed } from './check-failed.ts';
import type { checkSqlite, Loaded } from './check-sqlite.ts';
import type { PlacedVolume } from './choose-volumes.ts';
import { sendFiles } from './input.ts';
import { loaderPodName } from './loader.ts';
import type { DatabaseRun, Run } from './run.ts';
import { memberClaims } from './storage.ts';

/** Creates a claim, unless this restore has already created it. An in-place restore reuses an existing claim. */
export async function provideClaim(run: Run, claim: KubeObject): Promise<void> {
  const { context, target, journal } = run;
  const { namespace, mode } = target;
  if (run.staging?.claims.some(({ metadata }) => metadata.name === claim.metadata.name)) return;
  const found = await claimIn(context, namespace, claim.metadata.name);
  if (found !== null && (mode.replacesWorkload || isMarked(found, journal.state.token))) return;
  await create(run, { ...PERSISTENT_VOLUME_CLAIMS, namespace }, claim);
}

/**
 * Returns the settings that a mover pod needs to read the backup's restic repository. Returns null if the backup has no
 * restic snapshots.
 * @throws OperationError if pods cannot reach the repository
 */
export async function accessFor({ stored }: Pick<Run, 'stored'>) {
  if (snapshotsOf(stored.backup).length === 0) return null;
  const access = await stored.store.repository?.moverAccess();
  if (access) return access;
  throw new OperationError(
    `a mover pod has to read ${stored.address}, and cannot reach that address. Set PERDURE_MOVER_REPOSITORY to the repository's address in the cluster`,
  );
}

export async function withMovers(run: Run, work: (movers: Movers) => Promise<void>): Promise<void> {
  const { target, moverImage, patienceMs: pendingTimeoutMs } = run;
  const movers = new Movers(run, target.set, { moverImage, pendingTimeoutMs }, await accessFor(run));
  try {
    await work(movers);
    await movers.stopAll(true);
  } finally {
    // The journal lists the movers, so the clean-up finds any that stay.
    await movers.stopAll().catch(() => {});
  }
}

async function load(
  { context, stored, verify, found }: Run,
  mover: Mover,
  { saved, claim }: PlacedVolume,
): Promise<void> {
  const { volume, archive, restic } = saved;
  context.report({ kind: 'step', step: 'load-volume', description: `load claim ${claim}` });
  if (!(await isEmpty(mover, volume))) throw new Error('its volume is not empty, and a restore never overwrites');
  if (archive === undefined) return void (await loadSnapshot(mover, restic!.snapshot, [volume], verify));
  const send = async (action: 'load' | 'compare'): Promise<void> =>
    sendFiles(context, { member: mover, command: archiveCommand(action, volume) }, [{ of: stored, file: archive }]);
  await send('load');
  if (!verify) return;
  context.report({ kind: 'step', step: 'compare-volume', description: `compare claim ${claim} with the backup` });
  await send('compare').catch((error: unknown) => {
    if (!(error instanceof CommandFailed)) throw error;
    found.checks.push({ name: 'files', proves: 'bytes', result: 'failed', detail: `claim ${claim}: ${error.message}` });
    throw new CheckFailed(found.checks);
  });
}

/**
 * The volumes to load. A claim that holds no database data is skipped if it already exists, unless the restore is in
 * place.
 */
async function volumesToLoad({ context, target }: Run): Promise<readonly PlacedVolume[]> {
  const { namespace, volumes, storage, mode } = target;
  const isKept = async ({ claim }: PlacedVolume): Promise<boolean> =>
    !mode.replacesWorkload &&
    storage.otherClaims.some(({ metadata }) => metadata.name === claim) &&
    (await claimIn(context, namespace, claim)) !== null;
  const kept = await Promise.all(volumes.map(isKept));
  return volumes.filter((_, index) => !kept[index]);
}

/**
 * Creates the claims that were saved, and fills them through one helper pod (a mover) per member. A volume is
 * provisioned where its mover runs, so the movers must be spread across nodes like the members. Each mover keeps
 * running until all have finished, so that the scheduler takes it into account when placing the others.
 */
export async function loadVolumes(run: Run, checkLoaded?: typeof checkSqlite): Promise<void> {
  const { context, target, verify, found } = run;
  const { set, storage } = target;
  const volumes = await volumesToLoad(run);
  if (volumes.length === 0) return;
  const ordinals = [...new Set(volumes.flatMap(({ saved }) => saved.ordinal ?? []))];
  const named = volumes.filter(({ saved }) => saved.ordinal === undefined);
  const namedClaims = [...storage.newClaims, ...storage.otherClaims].filter(({ metadata }) =>
    named.some(({ claim }) => claim === metadata.name),
  );
  const start = set.spec.ordinals?.start ?? 0;
  const replicas = set.spec.replicas ?? 1;
  await withMovers(run, async (movers) => {
    const loaded: Loaded[] = [];
    if (!(await movers.admit()))
      context.note('the namespace admits no pod as root, so all restored files belong to the user of the workload');
    for (const [index, ordinal] of (ordinals.length > 0 ? ordinals : [start]).entries()) {
      // A member's claims are mounted together, even those that stay empty, so that all end up in one zone.
      const claims = memberClaims(set, ordinal, storage.claimSizes, storage.claimMetadata).filter(
        ({ spec }) => spec.volumeMode !== 'Block',
      );
      const shared = index === 0 ? namedClaims : [];
      for (const claim of [...claims, ...shared]) await provideClaim(run, claim);
      const mounts = volumesOf(set, `${set.metadata.name}-${ordinal}`).flatMap(
        ({ name: volume, persistentVolumeClaim }) => {
          const claim = persistentVolumeClaim?.claimName ?? '';
          return [...claims, ...shared].some(({ metadata }) => metadata.name === claim) ? { volume, claim } : [];
        },
      );
      // The backup may have claims that a scale-down left behind. No member will run on those claims, so their mover
      // skips the members' placement rules, which could require more nodes than the cluster has.
      const placesMember = replicas === 0 || (ordinal >= start && ordinal < start + replicas);
      const mover = await movers.start({
        mounts,
        readOnly: false,
        isDirect: volumes.some(
          ({ saved: { archive: file } }) => file && mayLoadDirectly(context, [{ of: run.stored, file }]),
        ),
        placesMember: placesMember && !target.mode.reusesVolumes,
      });
      for (const each of volumes.filter(({ claim }) => mounts.some((mount) => mount.claim === claim)))
        await load(run, mover, each).catch((error: unknown) =>
          error instanceof CheckFailed
            ? Promise.reject(error)
            : failedTo(context, `claim ${each.claim} could not be loaded`)(error),
        );
      loaded.push({ mover, mounts });
    }
    await checkLoaded?.(run, movers, loaded);
  });
  const entries = volumes.reduce((sum, { saved }) => sum + saved.entries, 0);
  const detail = `${counted(entries, 'file')} and directories on ${counted(volumes.length, 'claim')} match the backup`;
  found.checks.push({
    name: 'files',
    proves: 'bytes',
    ...(verify ? { result: 'passed', detail } : { result: 'skipped', detail: '--no-verify' }),
  });
}

/**
 * Restores the database files that restic copied directly from the volumes. They are added to the rest of the backup,
 * which the loader pod has already unpacked onto the same volumes.
 */
export async function loadDatabaseFiles(run: DatabaseRun): Promise<void> {
  const { context, target, stored, verify } = run;
  const { namespace, set } = target;
  const { snapshot, volumes } = stored.backup.status.databaseFiles!;
  const loader = await context.client.get<KubeObject>({ ...PODS, namespace }, loaderPodName(target));
  const mounts = volumesOf(set, firstMember(set))
    .filter(({ name }) => volumes.includes(name))
    .map(({ name: volume, persistentVolumeClaim }) => ({ volume, claim: persistentVolumeClaim?.claimName ?? '' }));
  await withMovers(run, async (movers) => {
    const mover = await movers.start({ mounts, readOnly: false, node: loader.spec.nodeName });
    context.report({ kind: 'waiting', reason: 'restic is restoring the files' });
    await loadSnapshot(mover, snapshot, volumes, verify && !target.mode.servesClients).catch(
      failedTo(context, "the database's files could not be loaded"),
    );
  });
}
