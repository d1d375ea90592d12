import type { KubeObject } from '../../../schema/object.ts';
import { type Context, failedTo, OperationError, uncancellable } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { isMarked } from '../../custody/created.ts';
import { recordReplacing } from '../../custody/custodian.ts';
import { wipe } from '../../custody/effects.ts';
import { savedElsewhere } from '../../custody/permits.ts';
import { checkCanStop } from '../../custody/swap/preflight.ts';
import { stopReplicaSets } from '../../custody/swap/replica-sets.ts';
import { deleteStopped, stopLimitMs, stopWorkload, untilRestartable } from '../../custody/swap/stop.ts';
import type { Mover } from '../../movers/mover.ts';
import { VOLUMES } from '../../movers/mover-pod.ts';
import { leaderRecords } from '../../workload/leader-records.ts';
import { nameOf } from '../../workload/objects.ts';
import { podsIn, usersOf } from '../../workload/pods/claims.ts';
import { limitWhileStopped, watchingHelpers } from '../../workload/pods/stall-watch.ts';
import { until } from '../../workload/pods/wait.ts';
import { referenceTo } from '../../workload/workload.ts';
import type { Backup } from '../format.ts';
import { notePresentLogins } from './access/present-logins.ts';
import { currentOf, placeOf, replacedClaims, workloadsOf } from './in-place.ts';
import { withMovers } from './load-volumes.ts';
import type { Run } from './run.ts';
import { saveFiles, saveRunningDatabase } from './safety-copy.ts';
import type { Target } from './target.ts';

/**
 * Backs up the running database, and records the workload's UID and replica count in the journal for a rollback. An
 * interrupted run may already have stopped or replaced the workload. In that case the earlier record is kept, because
 * it describes the original.
 */
async function recordReplaced(run: Run, current: StatefulSet): Promise<void> {
  const { context, journal, undoes } = run;
  const { replaced } = journal.state;
  const { uid } = current.metadata;
  const { replicas = 1 } = current.spec;
  // A database that an unfinished restore started may be too broken to back up. The failed backup must not block the
  // rollback, so it causes only a warning.
  const isUnfinished = undoes !== undefined || (replaced !== undefined && replaced.uid !== uid);
  const saved = await saveRunningDatabase(run, current).catch((error: Error) => {
    if (!isUnfinished || context.signal.aborted) throw error;
    return void context.warn(
      'fallback',
      'the database of the unfinished restore could not be saved, so only its files are',
    );
  });
  if (saved?.databaseCopy !== undefined)
    context.note(`the database as it ran before the stop is in ${saved.databaseCopy}`);
  if (isUnfinished || (replaced !== undefined && replicas === 0)) return;
  await recordReplacing(context, placeOf(run.target), []);
  await journal.save({ replaced: { uid, replicas, ...saved }, safetyCopy: undefined });
}

const withStallLimit = (run: Run): Run => ({
  ...run,
  context: watchingHelpers(run.context, () => limitWhileStopped()),
});

/** Starts a workload that this run has stopped, unless it has been deleted since. `earlier` is an earlier run's safety copy. */
async function scaleBack(
  { context, target, journal }: Run,
  stopped: StatefulSet,
  replicas: number,
  earlier: string | undefined,
): Promise<void> {
  const live = await currentOf(context, target);
  if (live === null || live.metadata.uid !== stopped.metadata.uid) return;
  // The workload keeps its data and takes more writes, so the copy must not be put back.
  await journal.save({ safetyCopy: earlier });
  await untilRestartable(uncancellable(context), target.namespace, live);
  if (live.spec.replicas === 0)
    await context.client.patch(workloadsOf(target), nameOf(live), 'merge', { spec: { replicas } });
  const wasStopped = live.spec.replicas === 0 || live.metadata.generation !== stopped.metadata.generation;
  if (wasStopped && replicas > 0)
    context.warn(
      'unfinished',
      `${referenceTo(live)} was stopped, and may not be back yet. See: perdure why ${referenceTo(live)} -n ${target.namespace}`,
    );
}

/**
 * Backs up the database if it is running. Then stops the workload, and copies its claims. If that fails, the workload is
 * started again.
 */
export async function stopAndCopy(run: Run): Promise<void> {
  const { context, target, stored, journal, undoes } = run;
  const { namespace, set } = target;
  const current = await currentOf(context, target);
  const claims = await boundClaims(context, target, stored.backup);
  if (current === null && claims.length === 0) return;
  if (current !== null) await checkCanStop(context, current);
  await journal.lock();
  if (current !== null) await recordReplaced(run, current);
  else if (journal.state.replaced === undefined) await recordReplacing(context, placeOf(target), []);
  await notePresentLogins(run);
  const { replaced, safetyCopy: earlier } = journal.state;
  const replicas = replaced?.replicas ?? (current ?? set).spec.replicas ?? 1;
  if (current !== null) await stopReplicaSets(context, current);
  const stoppedAt = context.clock.monotonic();
  const startAgain =
    (why: string) =>
    async (error: unknown): Promise<never> => {
      if (current !== null) await scaleBack(run, current, replicas, earlier);
      return failedTo(
        context,
        `no claim was changed${earlier ? ' since the interrupted run' : ''}, because ${why}`,
      )(error);
    };
  const scaled = current && (await stopWorkload(context, namespace, current).catch(startAgain('the stop failed')));
  try {
    const areUnused = async (): Promise<boolean> => {
      const pods = await podsIn(context, namespace);
      return claims.every((claim) => usersOf(nameOf(claim), pods).length === 0);
    };
    await until(context, 'no pod uses the claims', areUnused, stopLimitMs(set));
    // A workload that exists may have taken writes, even if the restore that is being undone never started one.
    if (undoes === 'unused' && scaled === null) return;
    const stopped = current ?? set;
    const graceMs = 1000 * (stopped.spec.template.spec.terminationGracePeriodSeconds ?? 30);
    const hasShutDown = stopped.spec.replicas !== 0 && context.clock.monotonic() - stoppedAt < graceMs;
    const records = (await leaderRecords(context, target)).map(({ object }) => object);
    const filesSuffice =
      replaced?.filesSuffice === 'always' || (replaced?.filesSuffice === 'after-shutdown' && hasShutDown);
    const better = earlier ?? (filesSuffice ? undefined : replaced?.databaseCopy);
    const whole = { ...stopped, spec: { ...stopped.spec, replicas } };
    const files = await saveFiles(
      withStallLimit(run),
      whole,
      claims.map(nameOf),
      { leaderRecords: records },
      better !== undefined,
    );
    const safetyCopy = better ?? files;
    if (safetyCopy !== files && claims.length > 0)
      context.note(`the files that this run found on the claims are in ${files}`);
    await journal.save({ safetyCopy });
    run.found.stopped = { scaled, startAgain };
  } catch (error) {
    await startAgain('the safety copy failed')(error);
  }
}

/** Call it just before writing to the workload's claims. @throws OperationError if another client may be using them */
export async function checkStillStopped({ context, target, stored, journal }: Run): Promise<void> {
  const pods = (await podsIn(context, target.namespace)).filter((pod) => !isMarked(pod, journal.state.token));
  for (const claim of (await boundClaims(context, target, stored.backup)).map(nameOf)) {
    const [user] = usersOf(claim, pods);
    if (user !== undefined) throw new OperationError(`pod ${user.metadata.name} has started to use claim ${claim}`);
  }
  if ((await currentOf(context, target)) !== null)
    throw new OperationError(
      `another client has recreated ${referenceTo(target.set)}. Suspend its GitOps controller first`,
    );
}

/**
 * Deletes the stopped workload, and empties its claims, which `stopAndCopy` has saved. From then on, only helper pods can
 * bring the data back, so the first of them must be running before that.
 *
 * The workload is recreated later, with a new UID. Transaction logs are archived by UID, so the restored database starts
 * a new archive instead of appending to the old one.
 * @throws OperationError if anything may have written since
 */
export async function clearPlace(run: Run): Promise<void> {
  const { context, target, stored } = run;
  const { scaled = null, startAgain } = run.found.stopped ?? {};
  const claims = (await boundClaims(context, target, stored.backup)).map(nameOf);
  await withMovers(withStallLimit(run), async (movers) => {
    const moverFor = (claim: string): Promise<Mover> =>
      movers.start({ mounts: [{ volume: 'old', claim }], readOnly: false });
    const commit = async (): Promise<Mover | undefined> => {
      const mover = claims[0] === undefined ? undefined : await moverFor(claims[0]);
      if (scaled !== null) await deleteStopped(context, target.namespace, scaled);
      return mover;
    };
    const first = await commit().catch(startAgain?.('the overwrite could not begin'));
    for (const claim of claims) {
      const mover = claim === claims[0] ? first! : await moverFor(claim);
      await checkStillStopped(run);
      await wipe(mover, `${VOLUMES}/old`, savedElsewhere(context, run.journal.state)).catch(
        failedTo(context, `claim ${claim} could not be emptied`),
      );
      await mover.stop(true);
    }
  });
}

async function boundClaims(context: Context, target: Target, backup: Backup): Promise<readonly KubeObject[]> {
  return (await replacedClaims(context, target, backup)).filter(({ status }) => status?.phase === 'Bound');
}
