import { CONFIG_MAPS, JOBS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { type Context, OperationError, pause } from '../base/context.ts';
import { isDone, isTerminating } from '../base/facts/pod-facts.ts';
import type { Condition, Pod } from '../base/observed.ts';
import { nullIfMissing, readAll } from '../base/reads.ts';
import { deleteUnchanged } from '../custody/effects.ts';
import { ownObject } from '../custody/permits.ts';
import { unfinishedWork } from '../custody/unfinished.ts';
import { stateOf } from '../workload/pods/stuck.ts';
import { JOB_LABEL } from './objects.ts';
import { cancelCommand, type JobPlace, type JobRecord, readRecord, revoke } from './record.ts';

const POLL_MS = 1000;

/** Deletes a Job that has ended or not begun. Rejects with Conflict if a pod has written to the record since. */
export async function remove(context: Context, { namespace, name }: JobPlace, { object, state, attempt }: JobRecord) {
  // Only the record names the grant. But a Job that has not begun may be about to, so it first loses its record.
  if (attempt > 0) await revoke(context, state);
  await deleteUnchanged(context, { ...CONFIG_MAPS, namespace }, object, ownObject(CONFIG_MAPS, name));
  if (attempt === 0) await revoke(context, state);
  await context.client.delete({ ...JOBS, namespace }, name, { propagationPolicy: 'Background' }).catch(nullIfMissing);
}

/** Such a pod does no more work, but stays until its node returns. */
const hasLostNode = (pod: Pod): boolean =>
  isTerminating(pod) && (pod.status.conditions ?? []).some(({ reason }) => reason === 'DeletionByTaintManager');

/** `over`: no pod runs, and none will. `blocked`: why no pod is running. */
export async function observeJob({ client }: Context, { namespace, name }: JobPlace, { state }: JobRecord) {
  const job = await client.get<KubeObject>({ ...JOBS, namespace }, name).catch(nullIfMissing);
  const pods = await readAll(client, 'Pod', namespace, { labelSelector: `${JOB_LABEL}=${state.grant.name}` });
  const active = pods.find((pod) => !isDone(pod) && !hasLostNode(pod));
  const hasEnded =
    job === null || job.status?.conditions?.some(({ type }: Condition) => /^(Failed|Complete)$/.test(type));
  const crash = pods.at(-1)?.status.containerStatuses?.[0]?.state?.terminated?.message?.trim().split('\n').at(-1);
  const found = stateOf(active ?? null, []);
  const why = active === undefined && pods.length > 0 ? `its pod ended${crash ? ` (${crash})` : ''}` : found.reason;
  return { over: Boolean(hasEnded) && active === undefined, blocked: found.state === 'starting' ? undefined : why };
}

/**
 * Shows a Job's progress, removes it once it has ended, and returns its result. A Job that cannot begin for `patienceMs`
 * is removed too, so that it does not start unexpectedly later. Cancelling this call leaves the Job running.
 */
export async function follow(context: Context, place: JobPlace, patienceMs: number): Promise<object> {
  const { clock, report } = context;
  let shown = 0;
  let unblockedAt = clock.monotonic();
  const look = async (): Promise<object | undefined> => {
    const record = await readRecord(context, place);
    if (record === null)
      throw new OperationError(`Job ${place.name} was removed by another command, so its outcome is unknown here`);
    const { log, skipped, detail, outcome } = record.state;
    // A harm sets the exit status, so it must arrive even if the log has dropped it.
    const missed = (record.state.harms ?? []).filter(({ index }) => index >= shown && index < skipped);
    for (const { progress } of missed) report(progress);
    for (const each of log.slice(Math.max(0, shown - skipped))) report(each);
    shown = skipped + log.length;
    const { over, blocked } = await observeJob(context, place, record);
    if (blocked === undefined) unblockedAt = clock.monotonic();
    const isStuck = record.attempt === 0 && clock.monotonic() - unblockedAt > patienceMs;
    if (!over && !isStuck && (outcome === undefined || blocked === undefined)) {
      const progress = blocked ? ({ kind: 'waiting', reason: `Job ${place.name}: ${blocked}` } as const) : detail;
      if (progress !== undefined) report(progress);
      return undefined;
    }
    await remove(context, place, record);
    if (outcome?.result !== undefined) return outcome.result;
    if (outcome === undefined && record.state.completion !== undefined)
      throw new OperationError(
        'the operation passed its checks, but its Job ended before it had cleaned up. Running this command again may repeat the operation',
      );
    const { namespace, name } = record.state.workload;
    // Only a pod that began the work, and lived to its end, has cleaned up after it.
    const wasInterrupted = record.attempt > (outcome === undefined ? 0 : 1);
    const work = wasInterrupted && (await unfinishedWork(context, namespace, name));
    if (work) context.warn('unfinished', `${namespace}/${name} may be down, because ${work}`);
    throw new OperationError(
      outcome?.error ??
        (record.attempt === 0
          ? `the Job did not start, and nothing was changed: ${blocked}. --mover-image chooses its image, and PERDURE_RESTIC_IMAGE that of restic`
          : 'the Job ended before the operation had finished. Run the command again to resume it'),
    );
  };
  for (;;) {
    const result = await look().catch((error: Error) => {
      if (error instanceof OperationError) throw error;
      if (!isStatus(error, 'Conflict')) report({ kind: 'waiting', reason: `cannot read the Job: ${error.message}` });
    });
    if (result !== undefined) return result;
    await pause(context, POLL_MS).catch(() => {
      throw new OperationError(
        `the Job may still be running. To follow it, run this command again. To cancel it: ${cancelCommand(place)}`,
      );
    });
  }
}
