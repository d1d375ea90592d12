import { rfc3339 } from '../../../base/time.ts';
import { NAMESPACES } from '../../../client/resources.ts';
import type { PlannedStep } from '../../base/context.ts';
import { type Context, uncancellable } from '../../base/context.ts';
import { ordinalIn } from '../../base/facts/owner.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { deleteIfMarked } from '../../custody/created.ts';
import { deleteOwn } from '../../custody/effects.ts';
import { Journal } from '../../custody/journal.ts';
import { returnReplicaSets, warnOfStoppedReplicas } from '../../custody/swap/replica-sets.ts';
import { isOfMover } from '../../movers/mover.ts';
import { explainKill } from '../../workload/pods/killed.ts';
import { STALL_MS, watchingHelpers } from '../../workload/pods/stall-watch.ts';
import { isDeployment, resourceOf } from '../../workload/workload.ts';
import { DURABLE_WRITE } from '../proof/durable-write.ts';
import { Records } from '../records.ts';
import type { StoredBackup } from '../stored.ts';
import { CheckFailed } from './check-failed.ts';
import { LOG_CONTENTS } from './checks.ts';
import { MODES } from './mode.ts';
import { checkStillStopped } from './overwrite.ts';
import { journalKey, type Plan } from './plan.ts';
import { continueHistory, warnOfUnsaved } from './record.ts';
import { type RestoreResult, resultOf } from './result.ts';
import { rollBack, watchAbandonedTests } from './roll-back.ts';
import type { Run } from './run.ts';
import type { Step } from './steps.ts';
import { abortSwap } from './swap-in.ts';

export const UNDO: PlannedStep = { name: 'roll-back', description: 'delete what an interrupted restore left behind' };
export const CLEAN_UP: PlannedStep = { name: 'clean-up', description: 'delete what the restore created' };

/**
 * Records the result of a restore test in two places: in the backup store, where retention reads it, and in the
 * cluster's Backup object.
 */
export async function recordTest(
  context: Context,
  stored: StoredBackup,
  status: Parameters<StoredBackup['recordTest']>[0],
) {
  // A test of an earlier version says nothing about what the store holds now.
  if (stored.store.present !== undefined) return;
  await stored.recordTest(status);
  const patch = Object.fromEntries(Object.entries(status).map(([field, value]) => [field, value ?? null]));
  await new Records(context).update(stored.backup, patch);
}

const isOfLog = ({ name: step }: Step, error: unknown): boolean =>
  error instanceof CheckFailed
    ? error.checks.every(({ name, result }) => result !== 'failed' || name === LOG_CONTENTS)
    : ['load-log', 'recover'].includes(step);

/** Whether the failure lies with the place that the backup is restored to, and not with the backup. */
const isOfPlace = (error: unknown): boolean =>
  isOfMover(error) ||
  (error instanceof CheckFailed &&
    error.checks.every(({ name, result }) => result !== 'failed' || name === DURABLE_WRITE));

/** The restore of one workload, from its plan to its result. */
export class Execution {
  readonly #plan: Plan;
  readonly #run: Run;
  readonly #steps: Step[];
  #hasBegun = false;
  /** The names of the steps that have begun. */
  readonly #begun = new Set<string>();
  #sweep: (() => Promise<void>) | undefined;
  /** Set if a step has failed, and the backup or its log may be the cause. */
  suspect: 'backup' | 'log' | undefined;

  constructor(plan: Plan) {
    const { run, state, abandoned, loading, starting } = plan;
    const journal = new Journal(run.context, journalKey(run.target), abandoned?.journal.state ?? state);
    this.#plan = plan;
    // The database serves while its new volumes are loaded, so a loader may wait for anything but its disk.
    const limitOf = (awaitsDisk: boolean): number => (awaitsDisk ? Math.max(STALL_MS, run.patienceMs) : Infinity);
    const context = run.target.mode === MODES.swap ? watchingHelpers(run.context, limitOf) : run.context;
    this.#run = { ...run, context: journal.fence(context), journal };
    this.#steps = [...loading, ...starting];
  }

  #announce({ name, description }: PlannedStep): void {
    this.#run.context.report({ kind: 'step', step: name, description });
  }

  async #begin(): Promise<void> {
    const { state, abandoned } = this.#plan;
    const { context, target, journal, ownsNamespace } = this.#run;
    const { replacesWorkload } = target.mode;
    if (abandoned !== undefined)
      await (replacesWorkload ? journal.lock(abandoned.journal) : journal.acquire(abandoned.journal));
    this.#hasBegun = true;
    this.#sweep = ownsNamespace ? await watchAbandonedTests(context, target) : undefined;
    if (abandoned?.recovery === 'discard') {
      this.#announce(UNDO);
      await rollBack(context, target, journal.state);
    } else if (abandoned?.recovery === 'leave' && replacesWorkload) {
      // Its helper pods hold no data, but would keep the claims in use.
      const { created, token } = journal.state;
      for (const each of created) if (each.target.resource === 'pods') await deleteIfMarked(context, each, token);
    }
    await (abandoned?.recovery === 'finish' ? journal.save(state) : journal.restart(state));
  }

  /** Runs the remaining steps, stopping at the step named `before` if given. After an error, call `abort`. */
  async advance(before?: string): Promise<void> {
    const { context, journal, found } = this.#run;
    if (!this.#hasBegun) await this.#begin();
    while (this.#steps.length > 0 && this.#steps[0]!.name !== before) {
      const step = this.#steps.shift()!;
      // During a restore test, an earlier step may find that the copy is not isolated from its source. The copy must
      // then stay stopped, so skip the steps that would start it.
      if (this.#run.target.staysStopped !== undefined && this.#plan.starting.includes(step)) continue;
      context.signal.throwIfAborted();
      if (this.#begun.has('clear') && this.#plan.loading.includes(step)) await checkStillStopped(this.#run);
      this.#begun.add(step.name);
      this.#announce(step);
      await step.run(this.#run).catch(async (error: unknown) => {
        if (step.judgesBackup && !context.signal.aborted && !isOfPlace(error))
          this.suspect = this.#run.pieces.length > 0 && isOfLog(step, error) ? 'log' : 'backup';
        context.signal.throwIfAborted();
        const { namespace, set } = this.#run.target;
        await explainKill(context, namespace, (pod) => pod.startsWith(`${set.metadata.name}-`), error);
        throw error;
      });
      if (step === this.#plan.loading.at(-1)) await journal.save({ phase: 'prepared', checks: [...found.checks] });
      const keepsOnlyCopy = this.#run.target.mode === MODES.swap && !this.#run.savesKeptVolumes;
      if (this.#steps.length === 0 && keepsOnlyCopy) warnOfUnsaved(this.#run);
    }
  }

  /** Call it after the last step of every workload. @throws OperationError if another run has taken over */
  async recordLineage(): Promise<void> {
    if (this.#run.target.mode.servesClients) await continueHistory(this.#run, this.#plan.state.startedAt);
    // The last writes only warn if they fail, also if the cause is the lost lock.
    this.#run.journal.lost.signal.throwIfAborted();
  }

  /** Whether clients may have written to the restored workload. If so, a failed restore does not delete it. */
  async #mayHaveClients(): Promise<boolean> {
    const { context, target, journal } = this.#run;
    if (!target.mode.servesClients) return false;
    if (journal.state.phase !== 'prepared') return journal.state.phase === 'committed';
    const sets = { ...resourceOf(target.set), namespace: target.namespace };
    const found = context.client.get(sets, target.set.metadata.name ?? '').catch(nullIfMissing);
    return found.then(
      (set) => set !== null,
      () => true,
    );
  }

  async #cleanUp(): Promise<void> {
    const { target, journal, ownsNamespace } = this.#run;
    const context = uncancellable(this.#run.context);
    const { replacesWorkload } = target.mode;
    if (journal.state.created.length > 0) this.#announce(CLEAN_UP);
    // If an in-place restore fails, delete only its pods. Keep the Services and configuration for the next attempt.
    const created = journal.state.created.filter(({ target: where }) => !replacesWorkload || where.resource === 'pods');
    await rollBack(context, target, { ...journal.state, created });
    if (replacesWorkload && journal.isHeld && this.safetyCopy === undefined)
      await returnReplicaSets(context, target.namespace, target.set.metadata.name ?? '').catch(({ message }: Error) =>
        context.warn(
          'unfinished',
          `any replicas in another StatefulSet may still be stopped (${message}). See: perdure volumes kept -n ${target.namespace}`,
        ),
      );
    // If the replaced data was backed up (the safety copy), keep the journal, so that the next run can find that
    // backup.
    await journal.release(this.safetyCopy !== undefined);
    if (ownsNamespace)
      await deleteOwn(context, NAMESPACES, target.namespace).catch((error: Error) =>
        context.warn('left-behind', `namespace ${target.namespace} is left behind: ${error.message}`),
      );
  }

  get journal(): Run['journal'] {
    return this.#run.journal;
  }

  /** The address of the safety copy: a backup of the data from before this in-place restore. */
  get safetyCopy(): string | undefined {
    const { safetyCopy, replaced } = this.#run.journal.state;
    return safetyCopy ?? (replaced?.filesSuffice === 'never' ? replaced.databaseCopy : undefined);
  }

  async #abortSwap(): Promise<Run['undoes']> {
    const { context, journal, hasServed } = this.#run;
    // A failed restore normally swaps the old volumes back in. The restored volumes stay if:
    // - an earlier run put them into service, perhaps long ago,
    // - the last step has begun, so their data has passed its checks, or
    // - the restore was cancelled after the workload had started.
    const stays =
      hasServed || this.#begun.has('finish') || (context.signal.aborted && journal.state.phase === 'committed');
    return abortSwap({ ...this.#run, context: { ...context, signal: journal.lost.signal } }, stays);
  }

  /**
   * Deletes the objects that the restore created, unless clients may have written to the restored data. A result other
   * than undefined tells the caller to undo an in-place restore by restoring `safetyCopy`.
   */
  async abort(): Promise<Run['undoes']> {
    const { context, target, journal, stored, undoes } = this.#run;
    const { namespace, set, commands } = target;
    if (!this.#hasBegun) return undefined;
    if (journal.lost.signal.aborted) return void (await journal.release(true));
    if (target.mode === MODES.swap) return this.#abortSwap();
    const canUndo =
      undoes === undefined &&
      journal.state.replaced !== undefined &&
      this.#begun.has('safety-copy') &&
      ![undefined, stored.address].includes(this.safetyCopy);
    if (!(await this.#mayHaveClients())) {
      await this.#cleanUp();
      return canUndo ? (this.#begun.has('clear') ? 'unused' : 'used') : undefined;
    }
    // A loader beside the workload would keep its claims in use.
    for (const pod of journal.state.created.filter(
      ({ target: where, name }) => where.resource === 'pods' && ordinalIn(set, name) < 0,
    ))
      if (!isDeployment(set))
        await deleteIfMarked(context, pod, journal.state.token).catch(({ message }: Error) =>
          context.warn('left-behind', `pod ${pod.name} may be left behind: ${message}`),
        );
    await journal.release(true);
    // Do not undo the restore once its last step has begun, because the restored data has then passed its checks.
    if (canUndo && !context.signal.aborted && !this.#begun.has('finish')) return 'used';
    if (target.mode.replacesWorkload)
      await warnOfStoppedReplicas(uncancellable(context), namespace, set.metadata.name ?? '');
    context.warn(
      'unfinished',
      `${namespace}/${set.metadata.name} is ${commands === undefined || commands.assembly || this.#begun.has('finish') ? 'not deleted' : 'left with one member'}, since clients may have written to it. The same command resumes the restore; --no-verify skips the checks of its contents.`,
    );
    return undefined;
  }

  /** The result so far, and the journal that this restore holds. */
  get standing() {
    const { target, journal } = this.#run;
    return { run: this.#run, result: resultOf(this.#run), lock: { ...journalKey(target), token: journal.state.token } };
  }

  /** Completes the restore after its last step, and cleans up if it was a test. */
  async finish(): Promise<RestoreResult> {
    const { context, target, journal } = this.#run;
    const result = resultOf(this.#run);
    if (target.mode.servesClients) {
      await journal.release(false);
      for (const note of journal.state.recovered?.notes ?? []) context.warn('next-step', note);
    } else await this.#cleanUp();
    return result;
  }

  /** Deletes the namespaces of earlier tests that were killed. */
  async sweep(): Promise<void> {
    await this.#sweep?.().catch((error: Error) =>
      this.#run.context.warn('left-behind', `earlier tests may have left namespaces behind: ${error.message}`),
    );
  }
}

export function testPassed({ clock }: Context, result: RestoreResult, { pieces, at }: Plan['run']) {
  const { verified, onlyBaseVerified, checks, seconds } = result;
  const verifiedBy = [...new Set(checks.filter((each) => each.result === 'passed').map(({ name }) => name))];
  const proof = (verified || onlyBaseVerified) && { verifiedAt: rfc3339(clock.now()), verifiedBy };
  // Only a comparison clears a failure of the log, because a wrong replay can succeed.
  const until = verified && at === undefined && pieces.at(-1)?.backup.status.holdsUntil;
  const ofLog = until && { logVerifiedUntil: until, logTestFailedAt: undefined };
  return { ...proof, ...ofLog, restoreSeconds: seconds, testFailedAt: undefined };
}
