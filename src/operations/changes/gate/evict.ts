// Stops a member by eviction, so that disruption budgets and a DataPolicy also apply.

import { PODS } from '../../../client/resources.ts';
import { StatusError } from '../../../schema/status.ts';
import { OperationError, pause } from '../../base/context.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import type { Pod } from '../../base/observed.ts';
import type { Reason } from '../../base/reason.ts';
import { noted } from '../../base/warning.ts';
import { failOnLoss, type MemberStop, needsSaving, prepareStop } from '../../custody/clean-stop.ts';
import { evictPod } from '../../custody/effects.ts';
import { underLock } from '../../custody/permits.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import { containerFor } from '../../members/index.ts';
import { whyUnsteady } from '../../policy/crash-loop.ts';
import { refusalReason } from '../../policy/refusal.ts';
import { whyRolesMayRevert } from '../../policy/role-reset.ts';
import { allMembers } from '../../policy/sets.ts';
import { reportOf } from '../../policy/snapshot.ts';
import { permissions } from '../../workload/permissions.ts';
import { type Run, refuse, type Work } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { advance, requestSwitchover } from './actions.ts';
import { keepCopy } from './data-copy.ts';
import { startsFailover, untilReplaced } from './failover.ts';
import { type Cure, judgeOfCure } from './full-volume.ts';
import { hold, podNamed, release, untilStopped } from './hold.ts';
import { downtimeOf, type Judge, judgeRestart, whyNotBack } from './judge.ts';
import { keepLogFor } from './keep-log.ts';
import { overridePolicy, withdrawOverride } from './override.ts';
import { checkNewPods, checkSideEffects, type Intent } from './side-effects.ts';
import { crashesOf, soak } from './soak.ts';
import { whyStuck } from './stuck.ts';
import { databaseOf, look, memberIn, type View } from './view.ts';

const MAX_SWITCHOVERS = 3;
const PLANNING_TRIES = 3;
const RETRY_MS = 1000;
/** Refusal reasons that clear without intervention. */
const PASSING = [
  'PreparingToStop',
  'SwitchoverPending',
  'FollowerOnCordonedNode',
  'ActionInProgress',
  'ChangingTooFast',
];

/** A change makes these checks itself, with the template that the member will get. A policy skips them once it has begun. */
const LAST_CHECKS = [
  'NextStartDiffers',
  'SettingsUntried',
  'RestartUnchecked',
  'MemberUnsteady',
  'RolesManagedElsewhere',
  'RolesChangedByHand',
];

/** The refusals to stop a leader whose data would not survive. */
const VOLATILE = [
  'LeaderNotPersistent',
  'LeaderPersistenceUnknown',
  'LeaderDataNotOnVolume',
  'PossibleLeaderMayRestartEmpty',
];

/** For `Gate.answers`: overrides a DataPolicy whatever its reason. */
export const ANY_REFUSAL: readonly string[] = ['*'];

const isAmong = (answers: readonly string[], reason = ''): boolean =>
  answers.includes(reason) || (reason !== '' && answers.includes('*'));

export interface Gate {
  /** Decides whether the member may stop. Default: `judgeRestart`. Set only by changes that repair a member. */
  readonly judge?: Judge;
  /**
   * If a DataPolicy refuses the eviction with one of these reason codes, the change overrides the refusal. List only
   * risks that the change has checked itself.
   */
  readonly answers?: readonly string[];
  /** The restart undoes the previous one of this member. */
  readonly isUndo?: boolean;
  /** The member is not expected to become healthy. */
  readonly staysBroken?: boolean;
  /** Set if the member comes back with more room. */
  readonly cure?: Cure;
  /** Saves the member's memory to its new volume, and keeps its writes paused for `seconds`. See `Cure.canRescue`. */
  readonly rescue?: (view: View, seconds: number) => Promise<void>;
}

const usualJudge =
  ({ options }: Run, gate: Gate): Judge =>
  (member, snapshot) => {
    const why = accepts(options, 'role-reset') || snapshot.spec.allowUnchecked ? null : whyRolesMayRevert(snapshot);
    if (why !== null) return { kind: 'refused', why };
    return (judgeOfCure(member, snapshot, gate.cure) ?? judgeRestart)(member, snapshot);
  };

/**
 * Requests a pod's eviction. Returns null if the eviction was accepted, and otherwise the refusal. If a DataPolicy
 * refused, `reason` is its reason code.
 */
function evict({ context }: Run, pod: Pod, dryRun: boolean): Promise<{ reason: string; message: string } | null> {
  return evictPod(context, pod, dryRun ? 'dry-run' : underLock(context)).then(
    () => null,
    (error: unknown) => {
      if (!(error instanceof StatusError) || ![404, 409, 429, 500].includes(error.code)) throw error;
      const { reason = '' } = refusalReason(error) ?? {};
      const budget = error.status.details?.causes?.find((each) => each.reason === 'DisruptionBudget');
      return { reason, message: budget?.message ?? error.message };
    },
  );
}

/**
 * A DataPolicy lets one member be disrupted at a time, and names it in `status.permit`. Returns a message if that
 * member cannot start, because it then keeps the permit indefinitely.
 */
function whyPermitIsStuck({ snapshot }: View): string | null {
  const holder = allMembers(snapshot).find(({ name }) => name === snapshot.status.permit?.member);
  const why = holder && whyStuck(holder, snapshot.now);
  return why ? `${why}. See: perdure why pod/${holder.name} -n ${snapshot.facts.namespace}` : null;
}

/** The refusals of a DataPolicy that this restart overrides. */
const answersOf = ({ options }: Run, view: View, name: string, gate: Gate): readonly string[] => [
  ...(gate.answers ?? []),
  ...(judgeOfCure(memberIn(view, name), view.snapshot, gate.cure) ? ANY_REFUSAL : []),
  ...(accepts(options, 'volatile-data') ? VOLATILE : []),
];

/** The override is not offered for a leader that fails to save, because it would lose writes that a larger volume keeps. */
const withOverride = ({ reason, message, params }: Pick<Reason, 'reason' | 'message'> & Partial<Reason>): string =>
  VOLATILE.includes(reason) && params?.failsIn === undefined
    ? `${message}. For one run, pass ${flagFor('volatile-data')}`
    : message;

async function obstacleTo(run: Run, view: View, name: string, gate: Gate) {
  const { judge = usualJudge(run, gate) } = gate;
  const answers = answersOf(run, view, name, gate);
  const member = memberIn(view, name);
  const verdict = judge(member, view.snapshot);
  const why = verdict.kind === 'refused' ? verdict.why : await evict(run, member.pod!, true);
  const isAnswered = verdict.kind !== 'refused' && isAmong(answers, why?.reason);
  if (why === null || isAnswered) return null;
  if (why.reason === 'PermitInUse') return whyPermitIsStuck(view);
  const isCheckedLater = verdict.kind !== 'refused' && LAST_CHECKS.includes(why.reason);
  return PASSING.includes(why.reason) || isCheckedLater ? null : withOverride(why);
}

/**
 * Checks that these members may be stopped, in this order. Returns the expected downtime, the risks and the required
 * permissions. `steps` is empty, and left to the caller.
 * @throws OperationError if one of the members could not stop now
 */
export async function planStops(
  run: Run,
  planned: View,
  members: readonly Member[],
  gate: Gate & Intent = {},
): Promise<Work> {
  const [first] = members;
  if (first === undefined) return { steps: [] };
  // If the first member is unhealthy, check only that member. The checks of the others would fail until it has
  // recovered.
  const isSound = whyNotBack(first, planned.snapshot) === null && !judgeOfCure(first, planned.snapshot, gate.cure);
  const checked = isSound ? members : [first];
  let view = await look(run, { member: first.name });
  for (const { name } of checked)
    for (let tries = 1; ; tries++) {
      const why = await obstacleTo(run, view, name, gate);
      if (why === null) break;
      if (tries === PLANNING_TRIES) refuse(`${name} may not stop now: ${why}`);
      await pause(run.context, RETRY_MS);
      view = await look(run, { member: name });
    }
  const { snapshot } = view;
  const effects = await (gate.judge ? checkNewPods(run, view, members) : checkSideEffects(run, view, members, gate));
  const pods = { ...PODS, namespace: run.options.namespace };
  const risk =
    'no profile that you can read matches this workload, so only readiness and disruption budgets decide when a member may stop';
  return {
    steps: [],
    downtime: downtimeOf(members, snapshot),
    risks: [...noted('fact', snapshot.profile === undefined ? [risk] : []), ...effects],
    needs: [...permissions(pods, 'patch'), ...permissions({ ...pods, subresource: 'eviction' }, 'create')],
  };
}

async function recordDisruption(run: Run, member: Member, { snapshot }: View, { isUndo }: Gate): Promise<void> {
  const { disruption } = run.journal.state;
  const { uid = '' } = member.pod!.metadata;
  const wasHealthy = whyNotBack(member, snapshot) === null;
  // An undo restarts the member again, and its first copy is still to be judged.
  const copy = isUndo ? disruption?.copy : undefined;
  if (disruption?.uid !== uid)
    await run.journal.save({
      disruption: { ...disruption, member: member.name, uid, wasHealthy, copy, savedTo: undefined },
    });
}

/** Only a leader is prepared, because a follower gets its data from the leader again. */
async function prepareLeader(run: Run, view: View, name: string, gate: Gate): Promise<MemberStop | undefined> {
  const { profile, facts } = view.snapshot;
  const report = reportOf(name, view.snapshot);
  if (profile === undefined || report?.role !== 'leader') return undefined;
  const pod = memberIn(view, name).pod!;
  return prepareStop(run.context, {
    pod,
    container: containerFor(facts.set, profile, pod.spec.containers)?.name ?? '',
    profile,
    // What an earlier attempt has saved to the new volume will be used, so it must be saved there again.
    report: run.journal.state.disruption?.savedTo ? { ...report, cannotSave: true } : report,
    among: [pod],
    exec: (command, timeoutMs) => databaseOf(run).exec(view, name, command, timeoutMs),
    saveElsewhere: gate.cure?.canRescue?.(memberIn(view, name), view.snapshot)
      ? (seconds) => gate.rescue!(view, seconds)
      : undefined,
  });
}

/** The checks and the save can take minutes. They say nothing about a server that has started meanwhile. */
const hasComeBack = (checked: Pod, present: Pod | null): boolean =>
  present !== null && (crashesOf(present) !== crashesOf(checked) || (isReady(present) && !isReady(checked)));

/**
 * Waits until a member may safely stop, and evicts it. If `holds` is true, or a crash could lose writes, this waits
 * until it has stopped, and a finalizer keeps its pod from being replaced until the caller calls `release`. A leader
 * that a failover manager will replace is held in the same way, until another member leads.
 * @returns the time of the eviction, on the monotonic clock
 * @throws OperationError if it may have lost writes as it stopped
 */
export async function evictMember(run: Run, name: string, gate: Gate, holds: boolean): Promise<number> {
  const { judge = usualJudge(run, gate) } = gate;
  let stop: MemberStop | undefined;
  let failsOver = false;
  const isRepair = gate.judge !== undefined;
  let switchovers = 0;
  await waitUntil(run, `${name} may stop`, async () => {
    // The previous attempt may have left our finalizer on the pod, if a response was lost. Remove it first.
    await release(run);
    const view = await look(run, { member: name });
    const { spec, facts } = view.snapshot;
    // Wait until the members restarted so far have stayed up long enough. After a wait, `view` is outdated, so start
    // the checks again.
    if (await soak(run, spec.soakMs)) return `checking that ${name} may stop`;
    // Wait while another member is in a crash loop. A repair does not wait, because it may fix the cause of the
    // crashes.
    const isCure = isRepair || judgeOfCure(memberIn(view, name), view.snapshot, gate.cure) !== undefined;
    const others = spec.allowDowntime || isCure ? [] : facts.members.filter((each) => each.name !== name);
    const [unsteady] = others.flatMap((each) => whyUnsteady(each, run.context.clock.now()) ?? []);
    if (unsteady !== undefined && whyNotBack(memberIn(view, name), view.snapshot) === null) return unsteady;
    const member = memberIn(view, name);
    const answers = answersOf(run, view, name, gate);
    const verdict = judge(member, view.snapshot);
    if (verdict.kind === 'refused') return withOverride(verdict.why);
    if (verdict.kind === 'switchover') {
      if (++switchovers > MAX_SWITCHOVERS)
        throw new OperationError(`${name} leads again after ${MAX_SWITCHOVERS} switchovers`);
      await requestSwitchover(run, view, verdict.switchover);
      return `${name} has stepped down`;
    }
    const pod = member.pod!;
    await recordDisruption(run, member, view, gate);
    const report = reportOf(name, view.snapshot);
    const saves = report?.role === 'leader' && needsSaving(view.snapshot.profile, report);
    const expected = verdict.kind === 'prepare' || answers.length > 0 || saves ? await evict(run, pod, true) : null;
    // `prepare` means that the profile's `beforeStop` action must run before the eviction. Normally a DataPolicy runs
    // it. Run it here instead in two cases:
    // - The dry-run eviction was accepted, so no DataPolicy is holding the pod back for the action.
    // - We are about to override the DataPolicy's refusal, so the policy will skip the action.
    if (verdict.kind === 'prepare' && (expected === null || isAmong(answers, expected.reason)))
      return (await advance(run, view, verdict.action)) ?? `${name} is prepared`;
    if (expected !== null && isAmong(answers, expected.reason)) await overridePolicy(run, view, name);
    else if (expected !== null && expected.reason !== 'PreparingToStop') return expected.message;
    if (report?.role === 'follower' && !isRepair) await keepLogFor(run, name, view.snapshot);
    stop = await prepareLeader(run, view, name, gate);
    // A member that is held gets other volumes, and its present ones are kept.
    if (!holds) await keepCopy(run, view, name, stop, isCure);
    failsOver = !isRepair && startsFailover(name, view.snapshot);
    if (holds || failsOver || stop?.mayLoseWrites) await hold(run, pod);
    const isOutdated = hasComeBack(pod, await podNamed(run, name));
    const refusal = isOutdated ? { message: `${name} has started again` } : await evict(run, pod, false);
    await withdrawOverride(run);
    return refusal?.message ?? null;
  });
  const evictedAt = run.context.clock.monotonic();
  const whyRunning = async (): Promise<string | null> => ((await stop!.follow()) ? null : `${name} is shutting down`);
  if (stop !== undefined) await waitUntil(run, `${name} has stopped`, whyRunning);
  if (holds || failsOver || stop?.mayLoseWrites) await untilStopped(run, name);
  if (failsOver) await keepLogFor(run, name, await untilReplaced(run, name));
  if (stop?.loss) failOnLoss(run.context, stop.loss);
  return evictedAt;
}
