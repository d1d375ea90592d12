// The backups of what a restore in place replaces.

import { OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { redisBackup } from '../../databases/redis/backup.ts';
import { freeName } from '../backup.ts';
import type { Backup } from '../format.ts';
import { podsIn } from '../pods/claims.ts';
import { volumesOf } from '../proof/volumes.ts';
import { hasPassed } from '../retention.ts';
import type { SaveOrder } from '../save.ts';
import { saveClaims } from '../save-claims.ts';
import { saveDatabase } from '../save-database.ts';
import { openDestination, openSource, workloadOf } from '../source.ts';
import { referenceTo, runningPods } from '../workload.ts';
import type { Run } from './run.ts';
import type { Replaced } from './state.ts';

async function saveCopy(run: Run, save: (order: SaveOrder) => Promise<Backup>) {
  const { context, stored, target, keyFile, moverImage, patienceMs: pendingTimeoutMs } = run;
  const destination = await openDestination({ store: stored.store, keyFile });
  const named = await freeName(context, stored.store, `${target.set.metadata.name}-before-restore`);
  const withSecrets = target.objects.some(({ kind }) => kind === 'Secret');
  const copy = await save({ destination, ...named, options: { moverImage, pendingTimeoutMs, withSecrets } });
  if (!hasPassed(copy)) throw new Error('it could not be read back');
  return { status: copy.status, address: stored.store.address(named.name) };
}

/** Saves the manifests and claims of a stopped workload, and returns the address of that backup. */
export async function saveFiles(run: Run, set: StatefulSet, claims: readonly string[]): Promise<string> {
  const { status, address } = await saveCopy(run, (order) =>
    saveClaims(run.context, { set, profile: run.target.profile }, order, 'safety-copy'),
  );
  const missing = claims.filter((name) => !status.volumes?.some(({ claim }) => claim === name));
  if (missing.length > 0) throw new Error(`it does not have ${listed(missing)}`);
  return address;
}

/** Takes the database's own backup, if one is running. @throws OperationError if that fails */
export async function saveRunningDatabase(
  run: Run,
  set: StatefulSet,
): Promise<Pick<Replaced, 'databaseCopy' | 'filesSuffice'>> {
  const { context, target } = run;
  const workload = await workloadOf(context, set);
  const isUp = runningPods(set, await podsIn(context, target.namespace)).some(({ status }) =>
    status.containerStatuses?.some(({ state }) => state?.running !== undefined),
  );
  if (workload.profile?.backup === undefined || set.spec.replicas === 0 || !isUp) return {};
  try {
    const source = await openSource(context, workload);
    const { status, address: databaseCopy } = await saveCopy(run, (order) => saveDatabase(context, source, order));
    const claims = volumesOf(set, '').flatMap(({ name, persistentVolumeClaim }) => (persistentVolumeClaim ? name : []));
    const { persistent = true } = source.leader.facts;
    if (!persistent || !status.inventory?.locations?.every(({ volume }) => claims.includes(volume)))
      return { databaseCopy, filesSuffice: 'never' };
    return { databaseCopy, filesSuffice: source.commands.save === redisBackup.save ? 'after-shutdown' : 'always' };
  } catch (error) {
    context.signal.throwIfAborted();
    throw new OperationError(
      `nothing was changed, because the running database could not be saved: ${(error as Error).message}. To restore with a safety copy of its files only, stop it first: kubectl scale ${referenceTo(set)} -n ${target.namespace} --replicas=0`,
      { cause: error },
    );
  }
}
