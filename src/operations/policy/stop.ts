import { type ActionStatus, type Permit, withoutOverrideHint } from '../base/data-policy.ts';
import { isDone, isReady, isTerminating, revisionLabel } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { whyDataLost } from '../members/history.ts';
import { irreplaceable, whyOtherObjects } from '../members/may-stop.ts';
import { errorOf, responds } from '../members/verdicts.ts';
import { drainGate, preparationOf } from './actions.ts';
import { backupGate } from './backup-gate.ts';
import { databaseGate, restartGate, withoutProfile } from './data-gates.ts';
import { type GateResult, isStale, isSwitchover, permitFor, type Switchover } from './decision.ts';
import { formatBarrier } from './format-barrier.ts';
import { stepDownGate, updateGate } from './gates.ts';
import { mayRestartLockedOut } from './locked-out.ts';
import { stillDown } from './permit.ts';
import { gate, oneAtATime } from './reasons.ts';
import { lossIfLeader, lossOnRestart } from './restart-loss.ts';
import { isVoter, recheckRemoval, removalGate } from './scale-down.ts';
import { allMembers, governedMembers, isStopped } from './sets.ts';
import {
  dataImage,
  getsNewTemplate,
  getsOtherRevision,
  imageOf,
  isObserved,
  type ObjectSnapshot,
  type PolicySnapshot,
  reportOf,
  whyUnavailable,
  whyUnhealthy,
} from './snapshot.ts';
import { pendingSwitchover } from './switchovers.ts';
import { lossByTemplate } from './template-loss.ts';
import { isDown, isPrepared, stopGate } from './verdict-gates.ts';

/** A request to evict or delete a member's pod. */
export interface StopRequest {
  /** The request comes from one of the cluster's controllers, such as the StatefulSet controller. */
  readonly byController: boolean;
  /** The pod object is removed at once, whether or not its processes have exited. */
  readonly force: boolean;
}

export type Verdict =
  | { readonly kind: 'allowed'; readonly permit?: Permit; readonly overrideUsed?: boolean }
  | { readonly kind: 'refused'; readonly why: Reason }
  | { readonly kind: 'switchover'; readonly switchover: Switchover }
  | { readonly kind: 'prepare'; readonly action: ActionStatus };

const ALLOWED: Verdict = { kind: 'allowed' };
const refused = (why: Reason): Verdict => ({ kind: 'refused', why });

/** Whether a pod is already out of service. Such a pod may be stopped even while another member holds the permit. */
function isBroken(pod: Pod, snapshot: ObjectSnapshot & Partial<PolicySnapshot>): boolean {
  const { facts, data = null } = snapshot;
  const isPreparing = isPrepared(pod, snapshot) && responds(reportOf(pod.metadata.name ?? '', { data }));
  const isOut = isDone(pod) || (!isReady(pod) && !isTerminating(pod));
  return !facts.condemned.includes(pod) && isOut && isDown(pod, { data }) && !isPreparing;
}

/** Returns a reason if the pod must wait because the policy is running an action (`status.action`) for another pod. */
function actionInTheWay(pod: Pod, { status: { action } }: ObjectSnapshot): Reason | undefined {
  if (action?.member === undefined) return undefined;
  const isOwn = action.member === pod.metadata.name && (action.name === 'drain' || action.uid === pod.metadata.uid);
  return isOwn ? undefined : gate.ActionInProgress({ operation: action.name, member: action.member });
}

/**
 * Returns the database image of a revision, taken from a member that runs it. Without such a member the image is
 * unknown, so all images observed so far are returned.
 */
function imagesOf(revision: string, snapshot: ObjectSnapshot): readonly string[] {
  const member = snapshot.facts.members.find(({ pod }) => pod !== null && revisionLabel(pod) === revision);
  const image = member && imageOf(member, snapshot);
  return image === undefined ? (snapshot.status.formats ?? []).map((each) => each.image) : [image];
}

/**
 * Returns the database images that this pod could come back with if it were deleted now. Such an image change would
 * bypass the update gates. The result is empty if the pod would come back at the same revision.
 */
function replacementImages(pod: Pod, snapshot: ObjectSnapshot): readonly string[] {
  const { facts } = snapshot;
  const { currentRevision, updateRevision } = facts;
  const index = facts.members.findIndex(({ name }) => name === pod.metadata.name);
  if (index < 0) return [];
  const other = (revision: string): readonly string[] =>
    revision === '' || revision === revisionLabel(pod) ? [] : imagesOf(revision, snapshot);
  // Until the StatefulSet controller has observed the latest spec, it may still act on the previous template and partition.
  if (!isObserved(facts)) return [dataImage(facts.set, snapshot), ...other(currentRevision), ...other(updateRevision)];
  if (!getsNewTemplate(index, facts)) return other(currentRevision);
  return revisionLabel(pod) === updateRevision ? [] : [dataImage(facts.set, snapshot)];
}

/** The permit for this exact pod, unless it was granted for a scale-down that has been cancelled. */
const permitOf = (pod: Pod, { facts, status: { permit } }: ObjectSnapshot): Permit | undefined =>
  permit?.uid === pod.metadata.uid && (permit?.reason !== 'Leave' || facts.condemned.includes(pod))
    ? permit
    : undefined;

/**
 * Whether a pod may be due for an update. After a template change, the StatefulSet controller deletes the first pod
 * before it writes the new revision to the status. Until the status is current, any pod may therefore be outdated.
 */
const mayBeOutdated = (pod: Pod, { facts }: ObjectSnapshot): boolean =>
  !isObserved(facts) || revisionLabel(pod) !== facts.updateRevision;

/**
 * Finds another member that is down for any reason. Checking the permit is not enough, because it covers only members
 * that were stopped on purpose.
 */
const otherUnavailable = (pod: Pod, snapshot: ObjectSnapshot): Reason | undefined =>
  governedMembers(snapshot).flatMap(
    (member) => (member.pod === pod ? null : whyUnavailable(member, snapshot)) ?? [],
  )[0];

/**
 * Returns a reason if another member is unhealthy according to the database. Checking readiness is not enough: a pod
 * can be Ready without replicating, and it stays Ready for most of a minute after its node has died.
 */
function otherUnhealthy(name: string, snapshot: PolicySnapshot): Reason | null {
  const { data, spec } = snapshot;
  const own = reportOf(name, snapshot);
  for (const member of allMembers(snapshot).filter((each) => each.name !== name)) {
    const other = reportOf(member.name, snapshot);
    const why =
      data && own && other && !data.verdicts
        ? whyOtherObjects(own, other, data, spec.maxLag)
        : whyUnhealthy(member, snapshot);
    if (why !== null) return oneAtATime(why);
  }
  return null;
}

/**
 * Checks whether a pod that is not Ready may stop. Such a pod serves no clients, but its server may still hold data in
 * memory or acknowledge commits.
 */
function unreadyGate(pod: Pod, snapshot: PolicySnapshot): Reason | null {
  const objection = stopGate(pod, snapshot, 'Stop') ?? lossIfLeader(pod, snapshot);
  return objection ?? restartGate(pod, snapshot) ?? lossOnRestart(pod, snapshot);
}

/** Whether the policy is replacing the claims of this pod, which the database does not count among its members. */
const isBeingSetAside = ({ metadata }: Pod, { status: { scaleUp } }: ObjectSnapshot): boolean =>
  scaleUp?.action?.name === 'setAside' && scaleUp.action.uid === metadata.uid;

/** The verdict that follows from the API objects alone. Null if the members must be queried. */
export function judgeWithoutQuery(
  pod: Pod,
  snapshot: ObjectSnapshot,
  { byController, force }: StopRequest,
): Verdict | null {
  const { facts, status, override, profile, spec } = snapshot;
  const name = pod.metadata.name ?? '';
  // Allow the stop if the StatefulSet is being deleted or the database is scaled to 0. All members then stop together,
  // and their volumes remain.
  if (facts.set.metadata.deletionTimestamp !== undefined || isStopped(snapshot)) return ALLOWED;
  // kube-apiserver runs admission twice for a forced deletion: before it sets the pod's grace period to 0, and again
  // before it removes the pod. A grace period of 0 therefore means that the deletion has already been admitted.
  if (pod.metadata.deletionGracePeriodSeconds === 0) return ALLOWED;
  if (override === name) return { ...allowedWithPermit(pod, snapshot, 'LetGo'), overrideUsed: true };
  const { permit } = status;
  if (isTerminating(pod) && !force) return ALLOWED;
  if (isBeingSetAside(pod, snapshot) && !force) return ALLOWED;
  const own = permitOf(pod, snapshot);
  if (own?.reason === 'LetGo' && !isTerminating(pod)) return ALLOWED;
  const down = facts.condemned.includes(pod) ? undefined : otherUnavailable(pod, snapshot);
  // Trust a recent permit from the policy controller, which queried the members before granting it. Do not trust a
  // `Stop` permit: it was granted to an earlier eviction attempt, and each attempt must be judged again.
  if (own !== undefined && own.reason !== 'Stop' && !force && !isStale(own, snapshot) && down === undefined)
    return ALLOWED;
  if (isBroken(pod, snapshot)) {
    const isPlain =
      replacementImages(pod, snapshot).length === 0 && pod.status.phase !== 'Running' && !snapshot.claimsAtRisk?.[name];
    return profile === undefined || isPlain ? allow(pod, snapshot) : null;
  }
  if (!isTerminating(pod) && own === undefined) {
    if (
      byController &&
      (facts.condemned.includes(pod) || mayBeOutdated(pod, snapshot)) &&
      !spec.paused &&
      !facts.onDelete
    )
      return refused(
        gate.AwaitingTurn(status.message === undefined ? {} : { policyStatus: withoutOverrideHint(status) }),
      );
    const holder = permit?.member === name ? stillDown(permit, snapshot) : permit?.member;
    if (holder !== undefined) return refused(gate.PermitInUse({ member: holder }));
    const busy = actionInTheWay(pod, snapshot);
    if (busy !== undefined) return refused(busy);
  }
  if (isTerminating(pod)) return profile === undefined ? allow(pod, snapshot) : null;
  if (down !== undefined) return refused(oneAtATime(down));
  return profile === undefined ? refused(withoutProfile(snapshot)) : null;
}

/** Whether a member may stop now, given what all members report. */
export function judgeStop(pod: Pod, snapshot: PolicySnapshot, request: StopRequest): Verdict {
  const early = judgeWithoutQuery(pod, snapshot, request);
  if (early !== null) return early;
  const name = pod.metadata.name ?? '';
  const report = reportOf(name, snapshot);
  const { data, facts, spec } = snapshot;
  const [barrier] = replacementImages(pod, snapshot).flatMap((image) => formatBarrier([name], snapshot, image) ?? []);
  if (barrier !== undefined) return refused(barrier);
  const pending = pendingSwitchover(snapshot);
  if (pending !== undefined && pending.from !== name && (responds(report) || !isBroken(pod, snapshot)))
    return refused(gate.SwitchoverPending({ from: pending.from, to: pending.to, isFollower: true }));
  const isCure = !request.force && mayRestartLockedOut(pod, snapshot);
  if (isBroken(pod, snapshot)) return verdictOf(isCure ? null : unreadyGate(pod, snapshot), pod, snapshot);
  if (request.force) {
    if (responds(report)) return refused(gate.StillResponding({}));
    // A missing response does not prove that the member has stopped, because our own connection may have failed.
    return isTerminating(pod) ? allow(pod, snapshot) : refused(gate.ReadyButStateUnknown({}));
  }
  const purpose = permitOf(pod, snapshot)?.reason;
  if (facts.condemned.includes(pod)) {
    const closed =
      purpose === 'Leave'
        ? recheckRemoval(pod, snapshot)
        : (removalGate(pod, snapshot) ?? drainGate(name, snapshot) ?? voterGate(name, snapshot));
    return verdictOf(closed, pod, snapshot);
  }
  const next = facts.members.find((member) => member.pod === pod);
  // While the policy is paused, the StatefulSet controller deletes pods for its own rolling update. Treat such a
  // deletion as an update.
  const isExposed = next !== undefined && !facts.onDelete && facts.members.indexOf(next) >= facts.partition;
  const isUpdate = purpose === 'Update' || (request.byController && isExposed && mayBeOutdated(pod, snapshot));
  if (next !== undefined && isUpdate) return restart(updateGate(next, snapshot), pod, snapshot);
  if (isCure) return allow(pod, snapshot);
  const objection = (data && whyDataLost(data)) ?? stopGate(pod, snapshot, 'Stop');
  if (objection !== null) return refused(objection);
  if (data === null || (data.verdicts !== true && report?.role == null))
    return refused(gate.ReadyButStateUnknown(errorOf(report)));
  const needed = irreplaceable(data, spec.maxLag).find((each) => each.name === name);
  const closed =
    needed?.why ??
    databaseGate(snapshot) ??
    otherUnhealthy(name, snapshot) ??
    restartGate(pod, snapshot) ??
    templateGate(pod, snapshot);
  if (closed !== null || data.verdicts === true) return restart(closed, pod, snapshot);
  return restart(stepDownGate(name, snapshot) ?? lossOnRestart(pod, snapshot), pod, snapshot);
}

/**
 * Converts the result of a gate into a verdict. A closed gate blocks an update or removal no matter which client
 * deletes the pod, and even while the policy is paused.
 */
function verdictOf(closed: GateResult, pod: Pod, snapshot: PolicySnapshot): Verdict {
  if (closed === null) return allow(pod, snapshot);
  if (!isSwitchover(closed)) return refused(closed);
  const pending = pendingSwitchover(snapshot);
  return pending === undefined || pending.hasFailed
    ? { kind: 'switchover', switchover: closed }
    : refused(gate.SwitchoverPending({ from: pending.from, to: pending.to }));
}

/**
 * Like `verdictOf`, but returns `prepare` if the gates are open and the member's `beforeStop` action must run first.
 */
function restart(closed: GateResult, pod: Pod, snapshot: PolicySnapshot): Verdict {
  const action = closed === null ? preparationOf(pod, snapshot.status.action, snapshot) : undefined;
  if (action === undefined) return verdictOf(closed, pod, snapshot);
  // The status holds only one action. Refuse instead of overwriting another action, which could then never be undone.
  const { action: stored } = snapshot.status;
  if (stored?.member === undefined || isPrepared(pod, snapshot)) return { kind: 'prepare', action };
  return refused(gate.ActionInProgress({ operation: stored.name, member: stored.member }));
}

/** With `OnDelete` or a paused policy, any stop may also update the member. */
const templateGate = (pod: Pod, snapshot: PolicySnapshot): Reason | null =>
  isObserved(snapshot.facts) && getsOtherRevision(pod, snapshot.facts)
    ? (lossByTemplate(pod, snapshot) ?? backupGate(snapshot))
    : null;

const voterGate = (name: string, snapshot: PolicySnapshot): Reason | null =>
  isVoter(name, snapshot) ? gate.StillVoter({ automatic: !snapshot.spec.paused && !snapshot.facts.onDelete }) : null;

/**
 * Allows the stop, and gives this pod the permit if it is free. While another member holds the permit, only a pod that
 * is already down gets this far, and such a pod needs no permit.
 */
const allow = (pod: Pod, snapshot: ObjectSnapshot): Verdict => {
  const { permit } = snapshot.status;
  return permit === undefined || permit.member === pod.metadata.name ? allowedWithPermit(pod, snapshot) : ALLOWED;
};

function allowedWithPermit(
  pod: Pod,
  snapshot: ObjectSnapshot,
  reason = permitOf(pod, snapshot)?.reason ?? 'Stop',
): Verdict & { readonly kind: 'allowed' } {
  const { name = '' } = pod.metadata;
  const { permit } = snapshot.status;
  const down = permit === undefined ? [] : [permit.member, ...(permit.beside ?? [])];
  const beside = down.filter((each) => each !== name);
  const voters = permitOf(pod, snapshot)?.voters;
  return { kind: 'allowed', permit: { ...permitFor(name, pod, reason, snapshot, beside), ...(voters && { voters }) } };
}
