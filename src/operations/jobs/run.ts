// What a Job's pod does. Resuming is the operations' own work; this file only makes sure that none completes twice.

import { rfc3339 } from '../../base/time.ts';
import type { Target } from '../../client/client.ts';
import { CONFIG_MAPS, JOBS, PODS } from '../../client/resources.ts';
import { StatusError } from '../../schema/status.ts';
import { type Completion, type Context, contextOf, type OperationContext, OperationError } from '../base/context.ts';
import { isMissing } from '../base/reads.ts';
import type { ChangePlan } from '../changes/change.ts';
import { deleteUnchanged } from '../custody/effects.ts';
import { findJournal, type JournalKey } from '../custody/journal.ts';
import { ownObject } from '../custody/permits.ts';
import type { JournalState } from '../custody/record.ts';
import { isOfMover } from '../movers/mover.ts';
import { nameOf } from '../workload/objects.ts';
import { type JobPlace, type JobState, readRecord, recordData, revoke } from './record.ts';
import { Reporter } from './reporter.ts';
import { actsAgain, isBackup, type JobRequest, type Work, workOf } from './request.ts';

const HELPER_ATTEMPTS = 3;
const DOWNTIMES: readonly ChangePlan['downtime'][] = ['none', 'member', 'switchover', 'writes', 'all'];

/** Whether the user's confirmation of one plan covers another, which was made a moment later. */
const covers = (confirmed: ChangePlan, plan: ChangePlan): boolean =>
  confirmed.steps[0]?.name === 'recover' || DOWNTIMES.indexOf(plan.downtime) <= DOWNTIMES.indexOf(confirmed.downtime);

async function wrapUp(context: Context, { locks, result }: Completion, { plan }: JobState): Promise<object> {
  for (const { token, ...key } of locks) {
    const journal = await findJournal<JournalState>(context, key as JournalKey);
    if (journal?.state.token === token)
      await deleteUnchanged(
        context,
        { ...CONFIG_MAPS, namespace: key.namespace },
        journal.object,
        ownObject(CONFIG_MAPS, nameOf(journal.object)),
      );
  }
  context.warn(
    'next-step',
    "the Job's pod was killed just after the operation had passed its checks. Take a new backup",
  );
  return { ...plan, ...result };
}

const isTransient = (error: unknown): boolean =>
  error instanceof StatusError && (error.code >= 500 || error.code === 429);

async function resultOf(
  given: OperationContext,
  request: JobRequest,
  reporter: Reporter,
  isRetry: boolean,
  work: Work,
) {
  const { completion, plan: confirmed } = reporter.state;
  if (completion !== undefined) return wrapUp(contextOf(given), completion, reporter.state);
  given.signal?.throwIfAborted();
  const confirm = async (plan: ChangePlan): Promise<boolean> => {
    if (isRetry || confirmed === undefined || covers(confirmed, plan)) return true;
    throw new OperationError('the change now needs more downtime than you confirmed; nothing was changed');
  };
  const job = {
    isRetry,
    complete: async (done: Completion) => actsAgain(request) && reporter.save({ completion: done }),
  };
  for (let attempt = 1; ; attempt++)
    try {
      return await work({ confirm }, { ...given, job });
    } catch (error) {
      const mayRepeat = attempt < HELPER_ATTEMPTS && reporter.state.completion === undefined && !given.signal?.aborted;
      if (!mayRepeat || !(isOfMover(error) || (isTransient(error) && !actsAgain(request)))) throw error;
      given.onProgress?.({
        kind: 'warning',
        category: 'fallback',
        message: `trying again: ${(error as Error).message}`,
      });
    }
}

/**
 * Runs a request as one pod of its Job, and records the outcome. `given.signal` says that the pod is terminating. That
 * cancels the operation only if the Job was deleted. Otherwise the result is `evicted`: the process must exit at once, and
 * the next pod resumes.
 */
export async function runJob(
  { pod, ...place }: JobPlace & { readonly pod?: string | undefined },
  request: JobRequest,
  given: OperationContext,
  work: Work = workOf(request),
): Promise<'succeeded' | 'failed' | 'evicted'> {
  const context = contextOf(given);
  const { client, clock, signal } = context;
  const { namespace, name } = place;
  const isDeleted = (target: Target, object: string): Promise<boolean> =>
    client.get({ ...target, namespace }, object).then(
      ({ metadata }) => metadata.deletionTimestamp !== undefined,
      (error: unknown) => isMissing(error) || Promise.reject(error),
    );
  // Linux drops a signal for process 1 that comes before it has a handler.
  const isTerminating = pod !== undefined && (await isDeleted(PODS, pod));
  const isCancelled = await isDeleted(JOBS, name);
  if (isTerminating && !isCancelled) return 'evicted';
  const found = await readRecord(context, place);
  if (found === null) throw new OperationError(`ConfigMap ${namespace}/${name} was deleted`);
  const record = { ...found, attempt: found.attempt + 1 };
  await client.update(
    { ...CONFIG_MAPS, namespace },
    { ...found.object, data: recordData(record.attempt, found.state) },
  );
  const reporter = new Reporter(context, place, record, `perdure ${isBackup(request) ? 'backup' : request.operation}`);
  const cancelled = new AbortController();
  const cancel = (): void => cancelled.abort(new OperationError('the Job was deleted'));
  if (isCancelled) cancel();
  const evicted = new Promise<'evicted'>((resolve) => {
    const onTerminate = async (): Promise<void> =>
      (await isDeleted(JOBS, name).catch(() => false)) ? cancel() : resolve('evicted');
    if (signal.aborted) void onTerminate();
    signal.addEventListener('abort', onTerminate);
  });
  const onProgress: Context['report'] = (progress) => {
    reporter.note(progress);
    context.report(progress);
  };
  const running =
    found.state.outcome ??
    resultOf({ ...given, signal: cancelled.signal, onProgress }, request, reporter, record.attempt > 1, work).then(
      (result) => ({ result }),
      ({ message }: Error) => ({ error: message }),
    );
  const outcome = await Promise.race([running, evicted]).finally(() => reporter.stop());
  if (outcome === 'evicted') return outcome;
  await reporter.save({ outcome: { at: rfc3339(clock.now()), ...outcome } });
  const error = 'error' in outcome ? outcome.error : undefined;
  if (error !== undefined) {
    context.warn('unfinished', error);
    await client.patch({ ...JOBS, namespace }, name, 'merge', { spec: { backoffLimit: 0 } }).catch(() => {});
  }
  await reporter.announce('EndedInCluster', error === undefined ? 'succeeded' : `failed: ${error.slice(0, 800)}`);
  await revoke(context, reporter.state).catch(() => {});
  return error === undefined ? 'succeeded' : 'failed';
}
