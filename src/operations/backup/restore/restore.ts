import { parseTime, rfc3339 } from '../../../base/time.ts';
import type { PlannedStep } from '../../base/context.ts';
import {
  type Completion,
  type Context,
  contextOf,
  lending,
  type OperationContext,
  OperationError,
  uncancellable,
} from '../../base/context.ts';
import { suggestJob } from '../../base/running-job.ts';
import { shellQuote } from '../../base/text.ts';
import { accepting } from '../../custody/risks.ts';
import type { Omission } from '../../workload/survey.ts';
import { sourceBytesOf } from '../format.ts';
import { isPartner } from '../joint.ts';
import { omissionsOf } from '../old-formats.ts';
import { Records } from '../records.ts';
import { whileReading } from '../retention/markers.ts';
import { savedSchedules } from '../saved-schedules.ts';
import { isSecret } from '../secret-outlines.ts';
import { CorruptBackup } from '../stored.ts';
import { presentOf } from '../stores/store.ts';
import { wayAround } from './checksums.ts';
import { copySelection } from './copy-label.ts';
import { CLEAN_UP, Execution, recordTest, testPassed, UNDO } from './execution.ts';
import { MODES } from './mode.ts';
import { inOrder, stagesOf } from './order.ts';
import { warnOfRootVolumes } from './own-volumes.ts';
import { partsOf } from './parts.ts';
import { type Plan, planOf } from './plan.ts';
import { LogCutShort } from './recover.ts';
import { type Request, type RestoreOptions, requestOf } from './request.ts';
import { SAVE_LOG, sourceOfRest, withRestOfLog } from './rest-of-log.ts';
import { applicationResult, type RestoreResult } from './result.ts';
import { checkCanSave } from './safety-copy.ts';
import { resumeBackups } from './schedules.ts';

export interface RestorePlan {
  readonly path: string;
  readonly namespace: string;
  /** True if the restore continues an interrupted restore. */
  readonly resumes: boolean;
  readonly steps: readonly PlannedStep[];
  readonly notRestored: readonly Omission[];
  readonly warnings: readonly string[];
}

const stagesFor = (plans: readonly Plan[]) => stagesOf(plans.map(({ run }) => run.stored.backup));

async function plansOf(context: Context, request: Request): Promise<readonly Plan[]> {
  const plans: Plan[] = [];
  for (const part of await partsOf(context, request)) {
    const earlierSecrets = plans.flatMap(({ run }) => run.target.objects.filter(isSecret));
    plans.push(await planOf(context, { ...part, earlierSecrets }));
  }
  return plans;
}

/** Undoes any abandoned swap of volumes, and then returns the restore plans. */
async function settledPlans(context: Context, request: Request): Promise<readonly Plan[]> {
  const plans = await plansOf(context, request);
  const undoSwap = plans[0]?.undoSwap;
  if (undoSwap === undefined) return plans;
  context.report({ kind: 'step', step: UNDO.name, description: UNDO.description });
  await undoSwap();
  const settled = await plansOf(context, request);
  if (settled[0]?.undoSwap)
    throw new OperationError('what an interrupted restore left behind could not be removed. Try again');
  return settled;
}

/**
 * The steps that `restore` would take. Changes nothing.
 * @throws OperationError if the restore would be refused
 */
export async function planRestore(options: RestoreOptions, given: OperationContext): Promise<RestorePlan> {
  const context = accepting(contextOf(given, options), options);
  const request = await requestOf(context, options);
  const { stored, namespace, mode } = request;
  const savesLog = (await sourceOfRest(context, request)) !== undefined;
  const plans = await plansOf(context, { ...request, savesLog });
  for (const { run, state, abandoned, undoSwap } of plans) {
    const isFresh = abandoned?.recovery !== 'finish' && undoSwap === undefined && state.replaced === undefined;
    if (mode.replacesWorkload && isFresh) await checkCanSave(run);
    if (run.staging) await warnOfRootVolumes(run);
  }
  const advice = suggestJob(context, sourceBytesOf(stored.backup));
  for (const each of advice) context.note(each);
  const steps = plans.map(({ abandoned, undoSwap, loading, starting }) => [
    ...(abandoned?.recovery === 'discard' || undoSwap ? [UNDO] : []),
    ...loading,
    ...starting,
  ]);
  return {
    path: stored.address,
    namespace,
    resumes: plans.some(({ abandoned }) => abandoned?.recovery === 'finish'),
    steps: [
      ...(savesLog ? [SAVE_LOG] : []),
      ...inOrder(steps, stagesFor(plans)),
      ...(mode.servesClients ? [] : [CLEAN_UP]),
    ].map(({ name, description }) => ({
      name,
      description,
    })),
    notRestored: omissionsOf(stored.backup),
    warnings: context.warnings,
  };
}

/**
 * Restores a workload or an application from a backup, and checks its data. Existing data is replaced only with
 * `inPlace`.
 *
 * What a failure or cancellation leaves behind depends on its timing:
 * - Before the workload starts, the restore deletes the objects that it created.
 * - After the workload starts, the objects are kept. Repeat the call to resume.
 *
 * Repeating the call also resumes a restore that crashed.
 * @example const { verified, checks } = await restore({ backup: 's3://backups/shop/db', test: true }, { client });
 * @throws OperationError; CheckFailed if the restored data is wrong
 */
export async function restore(options: RestoreOptions, given: OperationContext): Promise<RestoreResult> {
  const context = accepting(lending(contextOf(given, options)), options);
  const request = await withRestOfLog(context, await requestOf(context, options));
  const { stored, namespace, mode, at, startedAt } = request;
  const test = mode === MODES.test;
  const { metadata, spec } = stored.backup;
  const records = new Records(context);
  const order = { statefulSet: spec.statefulSet, backup: metadata.name, path: stored.address, test, ...(at && { at }) };
  const record = (status: object): Promise<void> =>
    records.restored(test ? metadata.namespace : namespace, order, { startedAt, ...status });
  try {
    const result = await whileReading(context, stored, async () =>
      execute(context, request, await settledPlans(context, request)),
    );
    const { text: _, warnings: __, path: ___, notRestored: ____, transfers: _paths, ...status } = result;
    await record({ phase: 'Succeeded', ...status });
    return result;
  } catch (error) {
    await record({ phase: 'Failed', message: (error as Error).message });
    throw error;
  }
}

/**
 * Undoes a failed in-place restore, and returns whether that succeeded. `safetyCopy` is the address of the backup that
 * was taken before the data was replaced.
 */
async function putBack(
  context: Context,
  { stored: { store }, options, undoes, failed }: Request,
  safetyCopy: string,
): Promise<boolean> {
  const { keyFile, moverImage, pendingTimeoutMs } = options;
  const name = safetyCopy.replace(/.*[/:\\]/, '');
  // An earlier run may have written the safety copy to another store. In that case, open the copy by its full address.
  const backup = store.address(name) === safetyCopy ? { store: presentOf(store), name } : safetyCopy;
  context.report({ kind: 'step', step: 'put-back', description: `the restore failed: return to ${safetyCopy}` });
  try {
    const request = {
      ...(await requestOf(context, { backup, inPlace: true, overwrite: true, keyFile, moverImage, pendingTimeoutMs })),
      undoes,
      failed,
    };
    await execute(context, request, await settledPlans(context, request));
    context.warn('unfinished', `the restore failed, and the workload has its previous data again, from ${safetyCopy}`);
    return true;
  } catch (error) {
    context.warn('unfinished', `the return to the previous data failed too: ${(error as Error).message}`);
    return false;
  }
}

function completionOf(request: Request, executions: readonly Execution[]): Completion {
  const all = executions.map(({ standing }) => standing);
  const parts = all.filter(({ run }) => !isPartner(run.stored.backup));
  const result = request.stored.backup.status.parts === undefined ? all[0]!.result : applicationResult(request, parts);
  return { result, locks: all.map(({ lock }) => lock) };
}

/** How long the load of an interrupted run counts as the work of the run that finishes it. */
const FRESH_MS = 3_600_000;

/** @throws OperationError if a success could be taken to mean that the database has the backup's data now */
function checkNotStale({ job }: Context, { startedAt }: Request, { abandoned, state }: Plan): void {
  const hasOnlyFinished = abandoned?.recovery === 'finish' && state.swap !== undefined && state.phase === 'committed';
  if (hasOnlyFinished && !job?.isRetry && parseTime(startedAt) - abandoned.journal.updatedAt > FRESH_MS)
    throw new OperationError(
      `the restore of ${state.startedAt} is finished now, and the writes since then are kept. Nothing was loaded. To replace the data again, run the command once more`,
    );
}

/** One of each for every workload. */
interface Restoring {
  readonly plans: readonly Plan[];
  readonly executions: readonly Execution[];
}

/** Records on the backup or its log that it is the cause of a failure, if it may be. */
async function recordFailure(
  context: Context,
  { stored, mode }: Request,
  { plans, executions }: Restoring,
  error: unknown,
): Promise<void> {
  // Record corruption even outside a test, so that retention and the recovery windows stop counting on that data.
  const corrupt = [error, (error as Error).cause].find((each) => each instanceof CorruptBackup);
  const isVerdict = mode === MODES.test || error instanceof LogCutShort;
  const judged = isVerdict ? executions.find((each) => each.suspect)?.suspect : undefined;
  const suspect = corrupt === undefined ? judged : corrupt.address.startsWith(stored.address) ? 'backup' : 'log';
  const failure = { [suspect === 'log' ? 'logTestFailedAt' : 'testFailedAt']: rfc3339(context.clock.now()) };
  // A store that is read-only or down must not keep the restore from being undone.
  if (suspect !== undefined)
    await recordTest(context, stored, { ...failure, ...(corrupt && { logVerifiedUntil: undefined }) }).catch(() => {});
  if (corrupt !== undefined) context.warn('unfinished', wayAround(corrupt, stored, plans[0]!.run.pieces));
}

async function abortAll(context: Context, request: Request, executions: readonly Execution[]): Promise<void> {
  const undoing: Context = { ...uncancellable(context), accepted: ['volatile-data', 'side-effects', 'other-data'] };
  // Abort in reverse order, because the first execution deletes a test's namespace, which the others also use.
  for (const each of executions.toReversed()) {
    const undoes = await each.abort();
    const { safetyCopy } = each;
    // The process that has taken the lock may have undone the restore, and clients may have written since.
    if (safetyCopy === undefined || each.journal.lost.signal.aborted) continue;
    const isBack = undoes && (await putBack(undoing, { ...request, undoes, failed: each.journal }, safetyCopy));
    if (isBack) continue;
    context.warn(
      'unfinished',
      `to return to the data from before this restore: perdure restore ${shellQuote(safetyCopy)} --in-place${request.options.keyFile ? ' (with the same --key-file)' : ''}`,
    );
  }
}

async function finishAll(request: Request, { plans, executions }: Restoring): Promise<RestoreResult> {
  const results: RestoreResult[] = [];
  for (const each of executions.toReversed()) results.unshift(await each.finish());
  const parts = plans
    .map(({ run }, index) => ({ run, result: results[index]! }))
    .filter(({ run }) => !isPartner(run.stored.backup));
  return request.stored.backup.status.parts === undefined ? results[0]! : applicationResult(request, parts);
}

async function concludeTest(context: Context, request: Request, restoring: Restoring): Promise<RestoreResult> {
  const { stored, options } = request;
  const { plans, executions } = restoring;
  const result = await finishAll(request, restoring);
  // Only a full test is recorded as passed. A test that covers one member or starts no pod must not clear the recorded
  // failure of an earlier full test.
  const isFull = options.member === undefined && options.start !== false;
  const isCutShort = plans.some(({ run: { target } }) => target.needsIsolation && target.staysStopped !== undefined);
  if (isFull && !isCutShort) await recordTest(context, stored, testPassed(context, result, plans[0]!.run));
  if (!result.verified && !result.onlyBaseVerified)
    context.harm(
      'wrong-result',
      `the test has not verified the backup's data. To check it your own way, ${stored.backup.spec.method === undefined ? 'add --query' : 'take the backup with hooks or snapshots, and let its test start the workload'}`,
    );
  await executions[0]!.sweep();
  return result;
}

async function concludeRestore(context: Context, request: Request, restoring: Restoring): Promise<RestoreResult> {
  const { stored, options, mode } = request;
  const { plans, executions } = restoring;
  const isUndo = request.undoes !== undefined;
  if (!isUndo) await context.job?.complete(completionOf(request, executions));
  const result = await finishAll(request, restoring);
  if (!isUndo) {
    const isCopy = request.namespace !== stored.backup.metadata.namespace || options.name !== undefined;
    const restored = plans.filter(({ run }) => !isPartner(run.stored.backup)).map(({ run }) => run.target);
    await resumeBackups(context, restored, {
      wereLost: !isCopy && !mode.replacesWorkload,
      scheduleFollows: options.scheduleFollows === true,
      hadSchedule: stored.manifests.some((each) => savedSchedules(each).length > 0),
    });
  }
  for (const plan of plans) checkNotStale(context, request, plan);
  const isRenamed = options.name !== undefined && options.name !== stored.backup.spec.statefulSet;
  return isRenamed ? { ...result, copy: await copySelection(context, plans[0]!.run.target) } : result;
}

async function execute(context: Context, request: Request, plans: readonly Plan[]): Promise<RestoreResult> {
  const executions = plans.map((plan) => new Execution(plan));
  const restoring = { plans, executions };
  try {
    for (const { workload, before } of stagesFor(plans)) await executions[workload]!.advance(before);
    for (const each of executions) await each.recordLineage();
  } catch (error) {
    await recordFailure(context, request, restoring, error);
    await abortAll(context, request, executions);
    throw error;
  }
  return (request.mode.servesClients ? concludeRestore : concludeTest)(context, request, restoring);
}
