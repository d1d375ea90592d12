// A change whose StatefulSet stays. It watches the data through each restart, and ends once all that worked works again.

import { STATEFUL_SETS } from '../../client/resources.ts';
import type { OperationContext } from '../base/context.ts';
import { merged } from '../custody/losses.ts';
import { accepts } from '../custody/risks.ts';
import type { ChangeResult } from './change.ts';
import { type ChangeOptions, type Run, refuse, type Work } from './change.ts';
import type { ChangeState } from './change-record.ts';
import { cutOverIn } from './change-record.ts';
import { confirmOutcome, confirmUnchanged, keepShortfall, recordOutcome, standingIn } from './gate/outcome.ts';
import { rereadIfUnhealthy } from './gate/patience.ts';
import { advanceLedger, confirmRestarts } from './gate/restart.ts';
import { look, type View } from './gate/view.ts';
import type { Ending } from './lock.ts';
import { keyOf } from './lock.ts';
import { acceptLoss, dropMemory, keepLoss, keepMemory, recall } from './memory.ts';
import { type Change, type Planned, runChange } from './run.ts';
import { settle } from './settle.ts';

export interface MemberChange extends Omit<Change, 'plan'>, Pick<Ending, 'undo'> {
  /** True if `plan` refuses a database with an unhealthy member. Such a member gets a few seconds to recover first. */
  readonly needsHealth?: boolean;
  /**
   * Plans the change without modifying anything. `earlier` is the final state of an interrupted run of the same
   * command.
   * @throws OperationError
   */
  plan(run: Run, view: View, earlier: ChangeState | undefined): Promise<Work>;
  /** Runs under the lock after a failure or Ctrl-C, once the current step is finished or undone. */
  afterFailure?(run: Run): Promise<void>;
}

/** Reads the database, with what the ledger and an interrupted change know of its data. */
async function firstLook(run: Run, interrupted: ChangeState | undefined, { needsHealth }: MemberChange): Promise<View> {
  const { options, journal } = run;
  run.recalled = await recall(run);
  const history = merged(interrupted?.memory.history ?? [], run.recalled);
  journal.state = { ...journal.state, memory: { ...interrupted?.memory, history } };
  if (accepts(options, 'data-loss')) await acceptLoss(run);
  const first = await look(run);
  await keepLoss(run);
  const view = needsHealth ? await rereadIfUnhealthy(run, first) : first;
  if (view.set.metadata.deletionTimestamp) refuse(`sts/${options.name} is being deleted`);
  return view;
}

async function begin(run: Run, planned: View): Promise<void> {
  const { namespace, name } = run.options;
  const { metadata } = await run.context.client.get({ ...STATEFUL_SETS, namespace }, name);
  if (metadata.uid !== planned.set.metadata.uid || metadata.generation !== planned.set.metadata.generation)
    refuse(`sts/${name} was updated after the plan was made. Run the command again`);
  await advanceLedger(run);
}

async function finish(run: Run, planned: View): Promise<void> {
  const { context, options, journal } = run;
  await confirmRestarts(run, planned.snapshot.spec.soakMs);
  await settle(run);
  await confirmOutcome(run, journal.state.standing!);
  const { token, keptVolumes } = journal.state;
  await context.job?.complete({ locks: [{ ...keyOf(options), token }], result: { done: true, keptVolumes } });
}

async function afterFailure(run: Run, failed: ChangeState, change: MemberChange): Promise<void> {
  const hasDisrupted = failed.disruption !== undefined || run.restarts.length > 0;
  const hasReplaced = (cutOverIn(failed) ?? failed.recreation) !== undefined;
  // No member was touched, and querying one on a dead node would only delay the answer to Ctrl-C.
  const isCancelledEarly = run.context.interrupt?.aborted && !hasDisrupted && !hasReplaced;
  await change.afterFailure?.(run);
  if (!isCancelledEarly) await keepShortfall(run);
  await (hasDisrupted ? keepMemory(run) : keepLoss(run));
}

async function plan(run: Run, interrupted: ChangeState | undefined, change: MemberChange): Promise<Planned> {
  const earlier = interrupted?.command === change.command ? interrupted : undefined;
  const view = await firstLook(run, interrupted, change);
  const work = await change.plan(run, view, earlier);
  const standing = earlier?.standing ?? (await standingIn(run, view));
  run.journal.state = { ...run.journal.state, standing };
  const hasWork = work.steps.length > 0;
  return {
    ...work,
    profile: view.snapshot.profile?.name ?? null,
    begin: (within) => begin(within, view),
    finish: (within) => finish(within, view),
    undo: async (within, error) => (await change.undo?.(within, error)) ?? error,
    afterFailure: (within, failed) => afterFailure(within, failed, change),
    async conclude() {
      if (!hasWork) await (earlier ? confirmOutcome(run, standing) : confirmUnchanged(run, view));
      if (hasWork || earlier) await recordOutcome(run);
      if (run.recalled.length > 0) await dropMemory(run);
    },
  };
}

export const changeMembers = (
  context: OperationContext,
  options: ChangeOptions,
  change: MemberChange,
): Promise<ChangeResult> =>
  runChange(context, options, { ...change, plan: (run, interrupted) => plan(run, interrupted, change) });
