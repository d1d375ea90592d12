// Finishes or undoes the step in which a change was interrupted. The next change and the operator both call this.

import type { Context, PlannedStep } from '../base/context.ts';
import { abandonedJournal, type FoundJournal, LockTaken } from '../custody/journal.ts';
import { accepts } from '../custody/risks.ts';
import type { ChangeOptions, Run } from './change.ts';
import type { ChangeState } from './change-record.ts';
import { cutOverIn } from './change-record.ts';
import { ChoiceNeeded } from './gate/data-copy.ts';
import { keepShortfall } from './gate/outcome.ts';
import { awaitReturn, concludeRestart, untilHealthy } from './gate/restart.ts';
import { look } from './gate/view.ts';
import { keyOf, runOf } from './lock.ts';
import { acceptLoss, keepMemory, saveMemory } from './memory.ts';
import { whySourceIsDown } from './migrate/live-source.ts';
import { RestartUndone } from './set/revert.ts';
import { settle } from './settle.ts';

export const recoveryStep = ({ command }: ChangeState): PlannedStep => ({
  name: 'recover',
  description: `finish or undo the step in which "${command}" was interrupted`,
});

interface TakeOver {
  /** The caller repairs a member, so it does not wait until the interrupted change's members are healthy. */
  readonly isRepair?: boolean;
  /** The journal stays, so that the interrupted command can go on from it. */
  readonly keepsJournal?: boolean;
}

/** How one kind of change is recovered. */
interface Recovery {
  /** Runs under the lock. Returns a failure that does not keep the lock from being released. */
  settle(run: Run, isRepair: boolean): Promise<Error | undefined>;
  /** Waits until the database is back. */
  awaitService(run: Run, interrupted: ChangeState, isRepair: boolean): Promise<void>;
}

const OF_MEMBERS: Recovery = {
  async settle(run, isRepair) {
    let failure: Error | undefined;
    // A member that does not come back must not keep the lock from the command that repairs it.
    const onceStarted = (): Promise<void> =>
      concludeRestart(run).catch((error: Error) => {
        run.context.signal.throwIfAborted();
        if (error instanceof ChoiceNeeded) throw error;
        if (!isRepair || error instanceof RestartUndone) failure = error;
      });
    await settle(run, onceStarted);
    await keepShortfall(run);
    await (accepts(run.options, 'data-loss') ? saveMemory(run) : keepMemory(run));
    return failure;
  },
  async awaitService(run, interrupted, isRepair) {
    const { disruption } = interrupted;
    // Otherwise the wait for a healthy member would end on the loss that the user has just accepted.
    if (disruption?.copy !== undefined && accepts(run.options, 'data-loss')) await acceptLoss(run);
    if (disruption !== undefined)
      await awaitReturn(run, { ...disruption, wasHealthy: disruption.wasHealthy && !isRepair });
    if (cutOverIn(interrupted) === undefined || isRepair) return;
    const { snapshot } = await look(run, { query: false });
    for (const { name } of snapshot.facts.members) await untilHealthy(run, name);
  },
};

/** A migration's workload may be a Deployment, or be gone. */
const OF_MIGRATION: Recovery = {
  async settle(run, isRepair) {
    const hasStopped = cutOverIn(run.journal.state) !== undefined;
    await settle(run);
    // This wait may give empty volumes to read replicas, so it needs the lock.
    if (hasStopped && !isRepair) await whySourceIsDown(run);
    return undefined;
  },
  async awaitService() {},
};

/** Returns the final state of the interrupted change. */
export async function takeOver(
  context: Context,
  options: ChangeOptions,
  abandoned: FoundJournal<ChangeState>,
  { isRepair = false, keepsJournal = false }: TakeOver,
): Promise<ChangeState> {
  const interrupted = abandoned.state;
  const run = runOf(context, options, interrupted);
  const recovery = interrupted.details.operation === 'migrate' ? OF_MIGRATION : OF_MEMBERS;
  const { name: step, description } = recoveryStep(interrupted);
  await run.journal.lock(abandoned);
  try {
    context.report({ kind: 'step', step, description });
    const failure = await recovery.settle(run, isRepair);
    if (!keepsJournal) await run.journal.release(false);
    if (failure !== undefined) throw failure;
    await recovery.awaitService(run, interrupted, isRepair);
    return run.journal.state;
  } finally {
    await run.journal.release(true);
  }
}

/** Like `takeOver`, for a user. The operator keeps trying a promotion, and leaves the lock alone between its tries. */
export async function takeOverInTurn(
  context: Context,
  options: ChangeOptions,
  abandoned: FoundJournal<ChangeState>,
  how: TakeOver,
): Promise<ChangeState> {
  try {
    return await takeOver(context, options, abandoned, how);
  } catch (error) {
    if (!(error instanceof LockTaken) || abandoned.state.replacement?.kind !== 'promotion') throw error;
    const present = await abandonedJournal<ChangeState>(context, keyOf(options));
    return present === null ? abandoned.state : takeOverInTurn(context, options, present, how);
  }
}
