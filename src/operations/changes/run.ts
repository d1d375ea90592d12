// Runs a change under its workload's lock. If a run is interrupted, the next run finishes or undoes the interrupted
// step, and then plans the remaining work. No list of finished steps is kept, because a plan follows from the cluster's
// state alone.

import { CONFIG_MAPS } from '../../client/resources.ts';
import type { OperationContext } from '../base/context.ts';
import { contextOf, lending, transfersOf } from '../base/context.ts';
import { textsOf } from '../base/warning.ts';
import { abandonedJournal, checkNoRival } from '../custody/journal.ts';
import { whyNoRecordsFit } from '../custody/quota.ts';
import { accepting } from '../custody/risks.ts';
import { deniedAmong, permissions } from '../workload/permissions.ts';
import type { ChangePlan, ChangeResult } from './change.ts';
import { type ChangeOptions, inSequence, type Run, refuse, type Work } from './change.ts';
import type { ChangeState, Details } from './change-record.ts';
import { cutOverIn, newChangeState } from './change-record.ts';
import { confirm, type Ending, keyOf, recordEvent, runOf, whileLocked } from './lock.ts';
import { recoveryStep, takeOverInTurn } from './take-over.ts';
import type { CopyOptions } from './volumes/relocate.ts';

export interface Planned extends Work, Ending {
  /** The profile that decides whether a member may stop. */
  readonly profile: string | null;
  /** True if a step asks for the confirmation, because the plan is complete only after the steps before it. */
  readonly confirmsLater?: boolean;
  /** Runs under the lock, before the first step. */
  begin?(run: Run): Promise<void>;
  /** Runs under the lock, after the last step. */
  finish?(run: Run): Promise<void>;
  /** Runs without the lock, also if there was no step. */
  conclude?(run: Run): Promise<void>;
}

export interface Change {
  readonly details: Details;
  /** The command line that runs this change. Messages about an unfinished change quote it. */
  readonly command: string;
  /**
   * True if the change repairs a broken member. If an earlier change was interrupted while restarting a member, the
   * next change normally waits until that member is healthy. A repair skips that wait.
   */
  readonly isRepair?: boolean;
  /**
   * True if the command can undo an interrupted change, for example by upgrading back to the old image. This has the
   * effect of `isRepair`, but only if the command line differs from the interrupted one.
   */
  readonly mayUndo?: boolean;
  /**
   * Plans the change without modifying anything. `interrupted` is the final state of an interrupted run of any command.
   * @throws OperationError
   */
  plan(run: Run, interrupted: ChangeState | undefined): Promise<Planned>;
}

/** The plan for an interrupted change. It comes first, and is confirmed by itself. */
function recoveryPlan({ namespace, name }: ChangeOptions, { details }: Change, state: ChangeState): ChangePlan {
  return {
    operation: details.operation,
    namespace,
    name,
    steps: [recoveryStep(state)],
    downtime: cutOverIn(state) ? 'all' : state.disruption ? 'member' : 'none',
    profile: null,
    risks: ['the remaining steps can be planned only after this one'],
  };
}

async function checkAllowed({ context, options }: Run, { needs, volumeSets }: Required<Work>): Promise<void> {
  const journals = { ...CONFIG_MAPS, namespace: options.namespace };
  const forJournal = permissions(journals, 'get', 'create', 'update', 'patch', 'delete');
  const obstacle =
    (await deniedAmong(context, [...forJournal, ...needs])) ?? (await whyNoRecordsFit(context, options, volumeSets));
  if (obstacle !== undefined) refuse(obstacle);
}

async function carryOut(run: Run, planned: Planned): Promise<void> {
  const { context, journal } = run;
  const { command } = journal.state;
  const work = async (): Promise<void> => {
    await planned.begin?.(run);
    await recordEvent(run, 'ChangeStarted', command);
    for (const step of planned.steps) {
      context.signal.throwIfAborted();
      context.report({ kind: 'step', step: step.name, description: step.description });
      await step.run(run);
    }
    await planned.finish?.(run);
    await recordEvent(run, 'ChangeComplete', command);
  };
  await whileLocked(run, work, planned);
}

export async function runChange(
  given: OperationContext,
  options: ChangeOptions,
  change: Change,
): Promise<ChangeResult> {
  const { transfer, moverImage } = options as CopyOptions;
  const context = accepting(lending(contextOf(given, { transfer, moverImage }), !options.dryRun), options);
  const { namespace, name, dryRun = false } = options;
  const { details, command } = change;
  const { warnings } = context;
  const abandoned = await abandonedJournal<ChangeState>(context, keyOf(options));
  let interrupted: ChangeState | undefined;
  if (abandoned !== null) {
    const plan = recoveryPlan(options, change, abandoned.state);
    if (dryRun) return { ...plan, done: false, keptVolumes: [], restarts: [], warnings };
    await confirm(options, plan);
    const isUndo = change.mayUndo === true && command !== abandoned.state.command;
    interrupted = await takeOverInTurn(context, options, abandoned, { isRepair: change.isRepair || isUndo });
  }
  await checkNoRival(context, keyOf(options));
  const keptVolumes = interrupted?.command === command ? interrupted.keptVolumes : [];
  const run = runOf(context, options, { ...newChangeState(context, command, details), keptVolumes });
  const planned = await change.plan(run, interrupted);
  const work = inSequence(planned);
  const plan: ChangePlan = {
    operation: details.operation,
    namespace,
    name,
    downtime: work.downtime,
    risks: textsOf(work.risks),
    steps: work.steps.map(({ run: _, ...step }) => step),
    profile: planned.profile,
  };
  const hasWork = work.steps.length > 0;
  if (hasWork) await checkAllowed(run, work);
  if (hasWork && !dryRun) {
    if (!planned.confirmsLater) await confirm(options, plan);
    await carryOut(run, planned);
  }
  if (!dryRun) await planned.conclude?.(run);
  return {
    ...plan,
    ...transfersOf(context),
    done: !dryRun,
    keptVolumes: run.journal.state.keptVolumes,
    restarts: run.restarts.map(({ member, seconds }) => ({ member, seconds })),
    warnings,
  };
}
