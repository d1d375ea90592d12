import { rfc3339 } from '../../../base/time.ts';
import { NAMESPACES } from '../../../client/resources.ts';
import { type Context, contextOf, type OperationContext } from '../../base/context.ts';
import type { Omission } from '../format.ts';
import { nullIfMissing } from '../manifests.ts';
import { Records } from '../records.ts';
import { resourceOf } from '../workload.ts';
import { Journal } from './journal.ts';
import { type Plan, planOf, type RestoreOptions, requestOf } from './plan.ts';
import { omissionsOf, type RestoreResult, resultOf } from './result.ts';
import { rollBack, watchAbandonedTests } from './roll-back.ts';
import type { Run } from './run.ts';
import type { PlannedStep, Step } from './steps.ts';

export interface RestorePlan {
  readonly path: string;
  readonly namespace: string;
  /** It goes on from where an interrupted restore stopped. */
  readonly resumes: boolean;
  readonly steps: readonly PlannedStep[];
  readonly notRestored: readonly Omission[];
  readonly warnings: readonly string[];
}

const UNDO: PlannedStep = { name: 'roll-back', description: 'delete what an interrupted restore left behind' };
const CLEAN_UP: PlannedStep = { name: 'clean-up', description: 'delete what the restore created' };

/**
 * The steps that `restore` would take. Changes nothing.
 * @throws OperationError if the restore would be refused
 */
export async function planRestore(options: RestoreOptions, given: OperationContext): Promise<RestorePlan> {
  const context = contextOf(given);
  const request = await requestOf(context, options);
  const { stored, namespace, test } = request;
  const { abandoned, loading, starting } = await planOf(context, request);
  const steps = [
    ...(abandoned?.decision === 'roll-back' ? [UNDO] : []),
    ...loading,
    ...starting,
    ...(test ? [CLEAN_UP] : []),
  ];
  return {
    ...{ path: stored.address, namespace, resumes: abandoned?.decision === 'resume' },
    steps: steps.map(({ name, description }) => ({ name, description })),
    ...{ notRestored: omissionsOf(stored.backup), warnings: context.warnings },
  };
}

/**
 * Restores a StatefulSet from a backup, and checks its data. It never overwrites. A failure or cancellation deletes what was created,
 * unless the database has already started; the same call then resumes, as it does after a crash.
 * @example const { verified, checks } = await restore({ backup: 's3://backups/shop/db', test: true }, { client });
 * @throws OperationError; CheckFailed if the restored data is wrong
 */
export async function restore(options: RestoreOptions, given: OperationContext): Promise<RestoreResult> {
  const context = contextOf(given);
  const request = await requestOf(context, options);
  const { stored, namespace, test, at, startedAt } = request;
  const { metadata, spec } = stored.backup;
  const records = new Records(context);
  const order = { statefulSet: spec.statefulSet, backup: metadata.name, path: stored.address, test, ...(at && { at }) };
  const record = (status: object): Promise<void> =>
    records.restored(test ? metadata.namespace : namespace, order, { startedAt, ...status });
  try {
    const result = await execute(await planOf(context, request));
    const { text: _, warnings: __, path: ___, notRestored: ____, ...status } = result;
    await record({ phase: 'Succeeded', ...status });
    return result;
  } catch (error) {
    await record({ phase: 'Failed', message: (error as Error).message });
    throw error;
  }
}

const begin = ({ report }: Context, { name, description }: PlannedStep): void =>
  report({ kind: 'step', step: name, description });

/** Notes the result of a test in the store, where retention finds it, and in the cluster. */
async function recordTest({ context, stored }: Run, status: Parameters<Run['stored']['recordTest']>[0]): Promise<void> {
  await stored.recordTest(status);
  const patch = Object.fromEntries(Object.entries(status).map(([field, value]) => [field, value ?? null]));
  await new Records(context).update(stored.backup, patch);
}

async function runSteps(run: Run, steps: readonly Step[]): Promise<void> {
  const { context, target } = run;
  for (const step of steps) {
    context.signal.throwIfAborted();
    begin(context, step);
    await step.run(run).catch(async (error: unknown) => {
      if (target.test && step.judgesBackup && !context.signal.aborted)
        await recordTest(run, { testFailedAt: rfc3339(context.clock.now()) }).catch(() => {});
      throw error;
    });
  }
}

/** Once a real restore has created its StatefulSet, clients may write to it, so it is never deleted. */
async function mayHaveClients({ context, target, journal }: Run): Promise<boolean> {
  if (target.test) return false;
  if (journal.state.reached !== 'loaded') return journal.state.reached === 'started';
  const sets = { ...resourceOf(target.set), namespace: target.namespace };
  const found = context.client.get(sets, target.set.metadata.name ?? '').catch(nullIfMissing);
  return found.then(
    (set) => set !== null,
    () => true,
  );
}

/** Runs to its end even if the operation is cancelled. */
async function cleanUp({ context: cancellable, target, journal, ownsNamespace }: Run): Promise<void> {
  const context = { ...cancellable, signal: new AbortController().signal };
  if (journal.state.created.length > 0) begin(context, CLEAN_UP);
  await rollBack(context, target, journal.state);
  await journal.release(false);
  if (ownsNamespace)
    await context.client
      .delete(NAMESPACES, target.namespace)
      .catch(nullIfMissing)
      .catch((error: Error) => context.warn(`namespace ${target.namespace} is left behind: ${error.message}`));
}

async function execute({ run: planned, state, abandoned, loading, starting }: Plan): Promise<RestoreResult> {
  const { target, ownsNamespace } = planned;
  const { namespace, set, test } = target;
  const journal = new Journal(planned.context, namespace, set.metadata.name ?? '', abandoned?.journal.state ?? state);
  const context = { ...planned.context, signal: AbortSignal.any([planned.context.signal, journal.lost.signal]) };
  const run: Run = { ...planned, context, journal };
  if (abandoned !== undefined) await journal.acquire(abandoned.journal);
  const sweep = ownsNamespace ? await watchAbandonedTests(context, target) : undefined;
  try {
    if (abandoned?.decision === 'roll-back') {
      begin(context, UNDO);
      await rollBack(context, target, journal.state);
    }
    journal.state = state;
    await journal.save({});
    await runSteps(run, loading);
    if (loading.length > 0) await journal.save({ reached: 'loaded', checks: run.found.checks });
    await runSteps(run, starting);
  } catch (error) {
    if (journal.lost.signal.aborted) await journal.release(true);
    else if (!(await mayHaveClients(run))) await cleanUp(run);
    else {
      await journal.release(true);
      context.warn(
        `${namespace}/${set.metadata.name} is left with one member, since clients may have written to it. The same command resumes the restore; --no-verify skips the checks of its contents.`,
      );
    }
    throw context.signal.aborted ? context.signal.reason : error;
  }
  const result = resultOf(run);
  if (!test) {
    await journal.release(false);
    for (const note of journal.state.recovered?.notes ?? []) context.warn(note);
    return result;
  }
  await cleanUp(run);
  const verifiedBy = [...new Set(result.checks.filter((each) => each.result === 'passed').map(({ name }) => name))];
  const verified = result.verified && { verifiedAt: rfc3339(context.clock.now()), verifiedBy };
  await recordTest(run, { ...verified, restoreSeconds: result.seconds, testFailedAt: undefined });
  await sweep?.().catch((error: Error) =>
    context.warn(`earlier tests may have left namespaces behind: ${error.message}`),
  );
  return result;
}
