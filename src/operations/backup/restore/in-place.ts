// The steps that make room for a restore on the claims of an existing workload.

import { quantityValue } from '../../../base/quantity.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, failedTo, OperationError, uncancellable } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import type { Backup } from '../format.ts';
import type { FoundJournal } from '../journal.ts';
import { nullIfMissing } from '../manifests.ts';
import { podsIn, usersOf } from '../pods/claims.ts';
import { until, untilGone } from '../pods/wait.ts';
import { volumesOf } from '../proof/volumes.ts';
import { wipe } from '../volumes/commands.ts';
import { claimsFor } from '../volumes/select.ts';
import { podsOf, referenceTo, resourceOf } from '../workload.ts';
import { withMovers } from './load-volumes.ts';
import { checkAccepted } from './place.ts';
import { TRUSTED_MS } from './resume.ts';
import type { Run } from './run.ts';
import { saveFiles, saveRunningDatabase } from './safety-copy.ts';
import type { RestoreState } from './state.ts';
import type { Target } from './target.ts';

const STOP_MS = 30 * 60_000;

const workloadsOf = ({ set, namespace }: Target) => ({ ...resourceOf(set), namespace });

async function currentOf({ client }: Context, target: Target): Promise<StatefulSet | null> {
  const found = await client.get<KubeObject>(workloadsOf(target), target.set.metadata.name ?? '').catch(nullIfMissing);
  return found as unknown as StatefulSet | null;
}

/** The existing claims whose content is replaced: those that were saved, and a database's on every member. */
async function replacedClaims({ client }: Context, { set, namespace, volumes }: Target, { status }: Backup) {
  const { items } = await client.list<KubeObject>({ ...PERSISTENT_VOLUME_CLAIMS, namespace });
  const ofDatabase = volumesOf(set, '')
    .filter(({ name }) => status.inventory?.locations?.some(({ volume }) => volume === name))
    .flatMap((volume) => claimsFor(set, volume, items));
  const isSaved = ({ metadata }: KubeObject): boolean => volumes.some(({ claim }) => claim === metadata.name);
  return items.filter((claim) => claim.status?.phase === 'Bound' && (ofDatabase.includes(claim) || isSaved(claim)));
}

const nameOf = ({ metadata }: KubeObject): string => metadata.name ?? '';

/** The length of a backup only estimates the room that it needs, so a claim that is as large as the source's always passes. */
function checkRoom({ set, volumes, storage }: Target, { status }: Backup, claim: KubeObject): void {
  const name = nameOf(claim);
  const volume = volumesOf(set, '').find((each) => claimsFor(set, each, [claim]).length > 0)?.name ?? '';
  const saved = volumes.find((each) => each.claim === name)?.saved;
  const hasDatabase = status.inventory?.locations?.every((each) => each.volume === volume);
  const ofDatabase = hasDatabase ? (status.databaseFiles?.fileBytes ?? status.source?.bytes) : undefined;
  const bytes = saved?.archive?.source.bytes ?? saved?.restic?.fileBytes ?? ofDatabase ?? 0;
  const original =
    storage.claimSizes[volume] ??
    [...storage.newClaims, ...storage.otherClaims].find((each) => nameOf(each) === name)?.spec.resources.requests
      .storage;
  const size = claim.status?.capacity?.storage;
  if (size !== undefined && original !== undefined && quantityValue(size) < Math.min(bytes, quantityValue(original)))
    throw new OperationError(
      `claim ${name} has ${size}, too little for the backup's ${bytes} bytes. Expand it first. Nothing was changed`,
    );
}

/** `isLeftOver`: what an abandoned restore left, and this one removes first. @throws OperationError if the workload cannot be replaced safely */
export async function checkInPlace(
  context: Context,
  target: Target,
  backup: Backup,
  isLeftOver: (object: KubeObject) => boolean,
): Promise<void> {
  if (backup.spec.method === undefined && backup.status.inventory?.locations === undefined)
    throw new OperationError(
      'the backup does not record which claims hold its data, so it cannot be restored in place',
    );
  const current = await currentOf(context, target);
  const { whenDeleted, whenScaled } = current?.spec.persistentVolumeClaimRetentionPolicy ?? {};
  if (whenDeleted === 'Delete' || whenScaled === 'Delete')
    throw new OperationError(
      `stopping ${referenceTo(target.set)} would delete its claims. Set its persistentVolumeClaimRetentionPolicy to Retain first`,
    );
  const pods = await podsIn(context, target.namespace);
  const own = current === null ? [] : podsOf(current, pods);
  const claims = await replacedClaims(context, target, backup);
  for (const claim of claims) {
    checkRoom(target, backup, claim);
    const other = usersOf(nameOf(claim), pods).find(
      (pod) => !own.includes(pod) && !isLeftOver(pod as unknown as KubeObject),
    );
    if (other !== undefined)
      throw new OperationError(
        `pod ${other.metadata.name} also uses claim ${nameOf(claim)}. Stop it first. Nothing was changed`,
      );
  }
  if (current !== null || claims.length > 0) await checkAccepted(context, target);
}

/** An interrupted restore's way back, unless a workload may have been in service on the claims since. */
export async function inheritedFrom(
  context: Context,
  target: Target,
  { state, updatedAt }: FoundJournal<RestoreState>,
): Promise<Pick<RestoreState, 'safetyCopy' | 'replaced'>> {
  const current = await currentOf(context, target);
  const isRecreated = current !== null && current.metadata.uid !== state.replaced?.uid;
  if (!isRecreated || context.clock.now() - updatedAt <= TRUSTED_MS) return state;
  if (state.safetyCopy !== undefined)
    context.warn(`the data from before an earlier, unfinished restore is in ${state.safetyCopy}`);
  return {};
}

/** Records the workload before it is stopped. What an interrupted run recorded stands, unless that workload has been started again. */
async function recordReplaced(run: Run, current: StatefulSet): Promise<void> {
  const { context, journal, undoes } = run;
  const { replaced } = journal.state;
  const { uid } = current.metadata;
  const { replicas = 1 } = current.spec;
  // What an unfinished restore has started may be too broken to save, and must not block the way back.
  const isUnfinished = undoes !== undefined || (replaced !== undefined && replaced.uid !== uid);
  const saved = await saveRunningDatabase(run, current).catch((error: Error) => {
    if (!isUnfinished || context.signal.aborted) throw error;
    return void context.warn('the database of the unfinished restore could not be saved, so only its files are');
  });
  if (saved?.databaseCopy !== undefined)
    context.warn(`the database as it ran before the stop is in ${saved.databaseCopy}`);
  if (isUnfinished || (replaced !== undefined && replicas === 0)) return;
  await journal.save({ replaced: { uid, replicas, ...saved }, safetyCopy: undefined });
}

/** Saves a running database, stops the workload, and copies its claims. If that fails, it is started again. */
export async function stopAndCopy(run: Run): Promise<void> {
  const { context, target, stored, journal, undoes } = run;
  const { namespace, set } = target;
  const current = await currentOf(context, target);
  const claims = await replacedClaims(context, target, stored.backup);
  if (current === null && claims.length === 0) return;
  await journal.acquire();
  if (current !== null) await recordReplaced(run, current);
  const { replaced, safetyCopy: earlier } = journal.state;
  const replicas = replaced?.replicas ?? (current ?? set).spec.replicas ?? 1;
  const stoppedAt = context.clock.monotonic();
  const scale = ({ client }: Context, count: number): Promise<unknown> =>
    client.patch(workloadsOf(target), set.metadata.name ?? '', 'merge', { spec: { replicas: count } });
  if (current !== null) await scale(context, 0).catch(failedTo(context, `${referenceTo(set)} could not be stopped`));
  try {
    const isStopped = async (): Promise<boolean> => {
      const pods = await podsIn(context, namespace);
      return (
        podsOf(current ?? set, pods).length === 0 && claims.every((claim) => usersOf(nameOf(claim), pods).length === 0)
      );
    };
    await until(context, `${referenceTo(set)} has stopped`, isStopped, STOP_MS);
    if (undoes === 'unused') return;
    const stopped = current ?? set;
    const graceMs = 1000 * (stopped.spec.template.spec.terminationGracePeriodSeconds ?? 30);
    const hasShutDown = stopped.spec.replicas !== 0 && context.clock.monotonic() - stoppedAt < graceMs;
    const files = await saveFiles(run, { ...stopped, spec: { ...stopped.spec, replicas } }, claims.map(nameOf));
    const filesSuffice =
      replaced?.filesSuffice === 'always' || (replaced?.filesSuffice === 'after-shutdown' && hasShutDown);
    const safetyCopy = earlier ?? (filesSuffice ? files : (replaced?.databaseCopy ?? files));
    if (safetyCopy !== files && claims.length > 0)
      context.warn(`the files that this run found on the claims are in ${files}`);
    await journal.save({ safetyCopy });
  } catch (error) {
    if (current !== null) await scale(uncancellable(context), replicas);
    failedTo(context, 'no claim was changed, because the safety copy failed')(error);
  }
}

/** The workload is recreated later. With its new UID, it never adds to the archived log of the data that it replaces. */
export async function clearPlace(run: Run): Promise<void> {
  const { context, target, stored } = run;
  const { namespace, set } = target;
  const name = set.metadata.name ?? '';
  await context.client.delete(workloadsOf(target), name, { propagationPolicy: 'Background' }).catch(nullIfMissing);
  await untilGone(context, workloadsOf(target), name);
  await withMovers(run, async (movers) => {
    for (const claim of (await replacedClaims(context, target, stored.backup)).map(nameOf)) {
      const [user] = usersOf(claim, await podsIn(context, namespace));
      if (user !== undefined) throw new OperationError(`pod ${user.metadata.name} has started to use claim ${claim}`);
      const mover = await movers.start({ mounts: [{ volume: 'old', claim }], readOnly: false });
      await wipe(mover, 'old').catch(failedTo(context, `claim ${claim} could not be emptied`));
      await mover.stop(true);
    }
  });
}
