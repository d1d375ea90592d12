// Runs a change under the StatefulSet's lock. If a run is interrupted, the next run finishes or undoes the interrupted
// step, and then plans the remaining work. No list of finished steps is kept, because a plan follows from the cluster's
// state alone.

import { nameSuffix } from '../../base/random.ts';
import { rfc3339, rfc3339Micro } from '../../base/time.ts';
import { CONFIG_MAPS, EVENTS, STATEFUL_SETS } from '../../client/resources.ts';
import {
  type Context,
  contextOf,
  lending,
  type OperationContext,
  OperationError,
  transfersOf,
  uncancellable,
} from '../base/context.ts';
import { shortened } from '../base/text.ts';
import { textsOf } from '../base/warning.ts';
import { abandonedJournal, checkNoRival, type FoundJournal, Journal, type JournalKey } from '../custody/journal.ts';
import { merged } from '../custody/losses.ts';
import { whyNoRecordsFit } from '../custody/quota.ts';
import { accepting, accepts } from '../custody/risks.ts';
import { deniedAmong, permissions } from '../workload/permissions.ts';
import {
  type ChangeOptions,
  type ChangePlan,
  type ChangeResult,
  type ChangeState,
  inSequence,
  type Run,
  refuse,
  type Work,
} from './change.ts';
import { ChoiceNeeded } from './gate/data-copy.ts';
import { release } from './gate/hold.ts';
import { releaseLogs } from './gate/keep-log.ts';
import { confirmOutcome, confirmUnchanged, keepShortfall, recordOutcome, standingIn } from './gate/outcome.ts';
import { rereadIfUnhealthy } from './gate/patience.ts';
import { advanceLedger, awaitReturn, concludeRestart, confirmRestarts, untilHealthy } from './gate/restart.ts';
import { look, type View } from './gate/view.ts';
import { acceptLoss, dropMemory, keepLoss, keepMemory, recall, saveMemory } from './memory.ts';
import { settleSet } from './set/replace.ts';
import { RestartUndone } from './set/revert.ts';
import { settle } from './settle.ts';
import type { CopyOptions } from './volumes/relocate.ts';

export interface Change {
  readonly operation: string;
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
  /** True if `plan` refuses a database with an unhealthy member. Such a member gets a few seconds to recover first. */
  readonly needsHealth?: boolean;
  /**
   * Plans the change without modifying anything. `earlier` is the final state of an interrupted run of the same
   * command.
   * @throws OperationError
   */
  plan(run: Run, view: View, earlier: ChangeState | undefined): Promise<Work>;
  /** Runs first after a failure, and returns the error to report. */
  undo?(run: Run, error: Error): Promise<Error>;
  /** Runs under the lock after a failure or Ctrl-C, once the current step is finished or undone. */
  afterFailure?(run: Run): Promise<void>;
}

export const keyOf = ({ namespace, name }: ChangeOptions): JournalKey => ({
  operation: 'change',
  namespace,
  workload: name,
  locksDatabase: true,
});

export function runOf<Options extends ChangeOptions>(
  given: Context,
  options: Options,
  state: ChangeState,
  recalled: Run['recalled'] = [],
): Run & { readonly options: Options } {
  const journal = new Journal(given, keyOf(options), state);
  return { context: journal.fence(given), options, journal, restarts: [], keptLogs: new Map(), recalled };
}

/** Records an event for `kubectl describe` and the timeline of `perdure ui`. A failure does not stop the change. */
async function recordEvent({ context, options }: Run, reason: string, message: string): Promise<void> {
  const { client, clock } = context;
  const { namespace, name } = options;
  const set = await client.get({ ...STATEFUL_SETS, namespace }, name).catch(() => null);
  const time = rfc3339(clock.now());
  const event = {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { generateName: `${name}-` },
    source: { component: 'perdure' },
    involvedObject: { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace, name, uid: set?.metadata.uid },
    type: reason === 'ChangeFailed' ? 'Warning' : 'Normal',
    reason,
    message: shortened(message, 1000),
    firstTimestamp: time,
    lastTimestamp: time,
    count: 1,
  };
  // A change does not need the permission to create events.
  await client.create({ ...EVENTS, namespace }, event).catch(() => {});
}

export const recovery = ({ command }: ChangeState) => ({
  name: 'recover',
  description: `finish or undo the step in which "${command}" was interrupted`,
});

/** The plan for an interrupted change. It comes first, and is confirmed by itself. */
function recoveryPlan({ namespace, name }: ChangeOptions, { operation }: Change, state: ChangeState): ChangePlan {
  return {
    operation,
    namespace,
    name,
    steps: [recovery(state)],
    downtime: state.cutOver ? 'all' : state.disruption ? 'member' : 'none',
    profile: null,
    risks: ['the remaining steps can be planned only after this one'],
  };
}

export async function confirm({ confirm }: ChangeOptions, plan: ChangePlan): Promise<void> {
  if ((await confirm?.(plan)) === false) throw new OperationError('cancelled; nothing was changed');
}

async function takeOver(
  context: Context,
  options: ChangeOptions,
  abandoned: FoundJournal<ChangeState>,
  change: Change,
): Promise<ChangeState> {
  await confirm(options, recoveryPlan(options, change, abandoned.state));
  const run = runOf(context, options, abandoned.state, abandoned.state.memory?.history);
  const { name: step, description } = recovery(abandoned.state);
  const { disruption, cutOver, command } = abandoned.state;
  const isRepair = change.isRepair || (change.mayUndo && change.command !== command);
  let failure: Error | undefined;
  // A member that does not come back must not keep the lock from the command that repairs it.
  const onceStarted = (): Promise<void> =>
    concludeRestart(run).catch((error: Error) => {
      run.context.signal.throwIfAborted();
      if (error instanceof ChoiceNeeded) throw error;
      if (!isRepair || error instanceof RestartUndone) failure = error;
    });
  await run.journal.lock(abandoned);
  try {
    context.report({ kind: 'step', step, description });
    await settle(run, onceStarted);
    await keepShortfall(run);
    await (accepts(options, 'data-loss') ? saveMemory(run) : keepMemory(run));
    await run.journal.release(false);
  } finally {
    await run.journal.release(true);
  }
  if (failure !== undefined) throw failure;
  // Otherwise the wait for a healthy member would end on the loss that the user has just accepted.
  if (disruption?.copy !== undefined && accepts(options, 'data-loss')) await acceptLoss(run);
  if (disruption !== undefined)
    await awaitReturn(run, { ...disruption, wasHealthy: disruption.wasHealthy && !isRepair });
  if (cutOver !== undefined && !isRepair)
    for (const { name } of (await look(run, { query: false })).snapshot.facts.members) await untilHealthy(run, name);
  return run.journal.state;
}

async function carryOut(run: Run, { steps }: Work, planned: View, change: Change): Promise<void> {
  const { context, journal, options } = run;
  const { command } = journal.state;
  await journal.lock();
  try {
    const { metadata } = await context.client.get({ ...STATEFUL_SETS, namespace: options.namespace }, options.name);
    if (metadata.uid !== planned.set.metadata.uid || metadata.generation !== planned.set.metadata.generation)
      refuse(`sts/${options.name} was updated after the plan was made. Run the command again`);
    await recordEvent(run, 'ChangeStarted', command);
    await advanceLedger(run, false);
    for (const step of steps) {
      context.signal.throwIfAborted();
      context.report({ kind: 'step', step: step.name, description: step.description });
      await step.run(run);
    }
    await confirmRestarts(run, planned.snapshot.spec.soakMs);
    await settle(run);
    await confirmOutcome(run, journal.state.standing!);
    await recordEvent(run, 'ChangeComplete', command);
    const { token, keptVolumes = [] } = journal.state;
    await context.job?.complete({ locks: [{ ...keyOf(options), token }], result: { done: true, keptVolumes } });
    await journal.release(false);
  } catch (thrown) {
    const undoing = context.signal.aborted ? undefined : change.undo?.(run, thrown as Error);
    const error =
      (await undoing?.catch(({ message }: Error) =>
        context.warn('unfinished', `the last restart could not be undone: ${message}`),
      )) ?? thrown;
    if (journal.isHeld) await cleanUp({ ...run, context: uncancellable(context) }, error as Error, change);
    throw error;
  } finally {
    await releaseLogs(run);
    await journal.release(true);
  }
}

async function cleanUp(run: Run, { message }: Error, change: Change): Promise<void> {
  const { context, journal } = run;
  const hasDisrupted = journal.state.disruption !== undefined || run.restarts.length > 0;
  const { disruption, cutOver, replacing } = journal.state;
  // No member was touched, and querying one on a dead node would only delay the answer to Ctrl-C.
  const isCancelledEarly = context.interrupt?.aborted && !hasDisrupted && (cutOver ?? replacing) === undefined;
  // Only the journal leads a later run to the copy, and the leader's start may be minutes away.
  if (context.interrupt?.aborted && disruption?.copy !== undefined)
    return settleSet(run)
      .then(() => release(run))
      .then(() =>
        context.warn(
          'unfinished',
          `${disruption.member} may be restarting, and its followers wait for up to two minutes. To check its data and finish: ${journal.state.command}`,
        ),
      );
  context.report({ kind: 'waiting', reason: `cleaning up after a failure: ${shortened(message)}` });
  await settle(run)
    .then(() => change.afterFailure?.(run))
    .then(() => (isCancelledEarly ? undefined : keepShortfall(run)))
    .then(() => (hasDisrupted ? keepMemory(run) : keepLoss(run)))
    .then(
      () => journal.release(false),
      (error: Error) =>
        context.warn(
          'unfinished',
          `the last step is half done (${error.message}). To finish it: ${journal.state.command}`,
        ),
    );
  await recordEvent(run, 'ChangeFailed', `${journal.state.command}: ${message}`);
}

export async function runChange(
  given: OperationContext,
  options: ChangeOptions,
  change: Change,
): Promise<ChangeResult> {
  const { direct, transfer = direct ? 'direct' : undefined, moverImage } = options as CopyOptions;
  const context = accepting(lending(contextOf(given, { transfer, moverImage }), !options.dryRun), options);
  const { namespace, name, dryRun = false } = options;
  const { operation, command } = change;
  const empty = { operation, namespace, name, done: false, keptVolumes: [], restarts: [], warnings: context.warnings };
  const abandoned = await abandonedJournal<ChangeState>(context, keyOf(options));
  if (abandoned !== null && dryRun) return { ...empty, ...recoveryPlan(options, change, abandoned.state) };
  const earlier = abandoned === null ? undefined : await takeOver(context, options, abandoned, change);
  await checkNoRival(context, keyOf(options));
  const recalled = await recall({ context, options });
  const isRerun = earlier?.command === command;
  const state: ChangeState = {
    phase: 'preparing',
    command,
    token: nameSuffix(context.random, 12),
    startedAt: rfc3339Micro(context.clock.now()),
    created: [],
    memory: { ...earlier?.memory, history: merged(earlier?.memory?.history ?? [], recalled) },
    keptVolumes: isRerun ? (earlier.keptVolumes ?? []) : [],
  };
  const run = runOf(context, options, state, recalled);
  if (accepts(options, 'data-loss')) await acceptLoss(run);
  const first = await look(run);
  await keepLoss(run);
  const view = change.needsHealth ? await rereadIfUnhealthy(run, first) : first;
  if (view.set.metadata.deletionTimestamp) refuse(`sts/${name} is being deleted`);
  const work = inSequence(await change.plan(run, view, isRerun ? earlier : undefined));
  const plan: ChangePlan = {
    operation,
    namespace,
    name,
    downtime: work.downtime,
    risks: textsOf(work.risks),
    steps: work.steps.map(({ run: _, ...step }) => step),
    profile: view.snapshot.profile?.name ?? null,
  };
  if (work.steps.length > 0) {
    const forJournal = permissions({ ...CONFIG_MAPS, namespace }, 'get', 'create', 'update', 'patch', 'delete');
    const denied = await deniedAmong(context, [...forJournal, ...work.needs]);
    if (denied !== undefined) refuse(denied);
    const tooMany = await whyNoRecordsFit(context, options, work.volumeSets);
    if (tooMany !== undefined) refuse(tooMany);
  }
  const standing = (isRerun ? earlier.standing : undefined) ?? (await standingIn(run, view));
  run.journal.state = { ...run.journal.state, standing };
  if (work.steps.length > 0 && !dryRun) {
    await confirm(options, plan);
    await carryOut(run, work, view, change);
  } else if (isRerun) await confirmOutcome(run, standing);
  else if (!dryRun) await confirmUnchanged(run, view);
  if ((work.steps.length > 0 || isRerun) && !dryRun) await recordOutcome(run);
  if (recalled.length > 0 && !dryRun) await dropMemory(run);
  return {
    ...empty,
    ...transfersOf(context),
    ...plan,
    done: !dryRun,
    keptVolumes: run.journal.state.keptVolumes ?? [],
    restarts: run.restarts.map(({ member, seconds }) => ({ member, seconds })),
  };
}
