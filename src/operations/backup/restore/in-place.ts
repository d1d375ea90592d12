// The steps that make room for a restore on the claims of an existing workload.
import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, failedTo, OperationError, uncancellable } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { freeName } from '../backup.ts';
import type { Backup } from '../format.ts';
import { nullIfMissing } from '../manifests.ts';
import { podsIn, usersOf } from '../pods/claims.ts';
import { until, untilGone } from '../pods/wait.ts';
import { volumesOf } from '../proof/volumes.ts';
import { hasPassed } from '../retention.ts';
import { saveClaims } from '../save-claims.ts';
import { openDestination } from '../source.ts';
import { wipe } from '../volumes/commands.ts';
import { claimsFor } from '../volumes/select.ts';
import { podsOf, referenceTo, resourceOf } from '../workload.ts';
import { withMovers } from './load-volumes.ts';
import type { Run } from './run.ts';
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

/** @throws OperationError if the workload cannot be replaced safely */
export async function checkInPlace(context: Context, target: Target, backup: Backup): Promise<void> {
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
  for (const claim of await replacedClaims(context, target, backup)) {
    const other = usersOf(nameOf(claim), pods).find((pod) => !own.includes(pod));
    if (other !== undefined)
      throw new OperationError(
        `pod ${other.metadata.name} also uses claim ${nameOf(claim)}. Stop it first. Nothing was changed`,
      );
  }
}

async function saveSafetyCopy(run: Run, set: StatefulSet, claims: readonly KubeObject[]): Promise<void> {
  const { context, stored, target, journal, keyFile, moverImage, patienceMs: pendingTimeoutMs } = run;
  const destination = await openDestination({ store: stored.store, keyFile });
  const named = await freeName(context, stored.store, `${set.metadata.name}-before-restore`);
  const withSecrets = target.objects.some(({ kind }) => kind === 'Secret');
  const order = { destination, ...named, options: { moverImage, pendingTimeoutMs, withSecrets } };
  const copy = await saveClaims(context, { set, profile: target.profile }, order, 'safety-copy');
  const missing = claims.map(nameOf).filter((name) => !copy.status.volumes?.some(({ claim }) => claim === name));
  if (missing.length > 0) throw new Error(`it does not have ${listed(missing)}`);
  if (!hasPassed(copy)) throw new Error('it could not be read back');
  await journal.save({ safetyCopy: stored.store.address(named.name) });
}

/** Stops the workload, and copies its claims. If that fails, it is started again. */
export async function stopAndCopy(run: Run): Promise<void> {
  const { context, target, stored } = run;
  const { namespace, set } = target;
  const current = await currentOf(context, target);
  const claims = await replacedClaims(context, target, stored.backup);
  if (current === null && claims.length === 0) return;
  await run.journal.acquire();
  const scale = ({ client }: Context, replicas: number): Promise<unknown> =>
    client.patch(workloadsOf(target), set.metadata.name ?? '', 'merge', { spec: { replicas } });
  if (current !== null) await scale(context, 0).catch(failedTo(context, `${referenceTo(set)} could not be stopped`));
  try {
    const isStopped = async (): Promise<boolean> => {
      const pods = await podsIn(context, namespace);
      return (
        podsOf(current ?? set, pods).length === 0 && claims.every((claim) => usersOf(nameOf(claim), pods).length === 0)
      );
    };
    await until(context, `${referenceTo(set)} has stopped`, isStopped, STOP_MS);
    if (claims.length > 0) await saveSafetyCopy(run, current ?? set, claims);
  } catch (error) {
    if (current !== null) await scale(uncancellable(context), current.spec.replicas ?? 1);
    failedTo(context, 'no data was changed, because the safety copy failed')(error);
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
