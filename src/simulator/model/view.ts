import type { Pass, Step } from './pass.ts';
import type { ClaimState, PodState, Setting, World } from './world.ts';

/** The pod and PVC at one ordinal, in the form that the invariants check. */
export interface Member {
  readonly ordinal: number;
  /** Index among the ordinals in range, or -1 if out of range. */
  readonly index: number;
  /** The pod at this ordinal if the set claims it (owns or adopts it), and otherwise null. */
  readonly pod: PodState | null;
  readonly claim: ClaimState | null;
}

/**
 * The input of an invariant: the state of a StatefulSet (`world`), and what one reconcile does in that state (`pass`).
 */
export interface View {
  readonly world: World;
  readonly setting: Setting;
  readonly ordered: boolean;
  readonly pass: Pass;
  /** Ordinals in range, ascending. */
  readonly members: readonly Member[];
  /** The set's pods whose ordinals are out of range, highest ordinal first. */
  readonly condemned: readonly Member[];
  /** All pods that the set owns, or adopts in this pass. */
  readonly pods: readonly PodState[];
}

export function viewOf(world: World, pass: Pass): View {
  const { setting, slots } = world;
  const range = rangeOf(setting);
  const members: Member[] = [];
  const condemned: Member[] = [];
  const pods: PodState[] = [];
  for (let ordinal = 0; ordinal < slots.length; ordinal++) {
    const { pod: found, claim } = slots[ordinal]!;
    const pod = found !== null && isClaimed(setting, found) ? found : null;
    if (pod !== null) pods.push(pod);
    const member = { ordinal, index: range.indexOf(ordinal), pod, claim };
    if (member.index >= 0) members.push(member);
    else if (pod !== null) condemned.unshift(member);
  }
  return { world, setting, ordered: setting.policy === 'OrderedReady', pass, members, condemned, pods };
}

const ranges = new WeakMap<Setting, readonly number[]>();

/** The set's desired ordinals in ascending order: from the start ordinal, skipping reserved ones. */
export function rangeOf(setting: Setting): readonly number[] {
  let range = ranges.get(setting);
  if (range === undefined) {
    const found: number[] = [];
    for (let ordinal = setting.start; found.length < setting.replicas; ordinal++) {
      if (setting.reserved?.includes(ordinal) !== true) found.push(ordinal);
    }
    range = found;
    ranges.set(setting, range);
  }
  return range;
}

export const isInRange = (setting: Setting, ordinal: number): boolean => rangeOf(setting).includes(ordinal);

/** Whether the ordinal is in range and at or above the partition. */
export const isUpdatable = (setting: Setting, ordinal: number): boolean =>
  rangeOf(setting).indexOf(ordinal) >= (setting.partition ?? 0);

/** Whether the set claims the pod: it already owns it, or adopts it in this pass. */
export function isClaimed(setting: Setting, pod: PodState): boolean {
  if (!pod.selected) return false;
  return pod.owner === 'set' || isAdoptable(setting, pod);
}

export const isAdoptable = (setting: Setting, pod: PodState): boolean =>
  pod.owner === 'none' && pod.selected && !pod.terminating && !setting.deleting;

/** Whether the pod has been Ready for minReadySeconds. The phase is ignored. */
export const isReadyLongEnough = ({ minReadySeconds }: Setting, pod: PodState): boolean =>
  pod.ready === 'yes' || (pod.ready === 'recent' && minReadySeconds === 0);

/** Whether the pod is absent, is terminating, or has not been Ready for minReadySeconds. */
export const isUnavailable = (setting: Setting, pod: PodState | null): boolean =>
  pod === null || pod.terminating || !isReadyLongEnough(setting, pod);

/** Running, available and not terminating. */
export const isHealthy = (setting: Setting, pod: PodState | null): pod is PodState =>
  !isUnavailable(setting, pod) && pod!.phase === 'Running';

export const isFinished = (pod: PodState): boolean => pod.phase === 'Failed' || pod.phase === 'Succeeded';

/** Not at the update revision and not terminating. */
export const isOld = (pod: PodState | null): boolean => pod !== null && pod.revision !== 'B' && !pod.terminating;

/** Whether a missing pod must wait for its PVC to be garbage collected. */
export function isHeldBack(setting: Setting, { pod, claim }: Member): boolean {
  return pod === null && setting.claims && setting.whenScaled === 'Delete' && hasPodRef(claim);
}

/**
 * Whether the PVC has an owner reference to a pod. The UID is ignored: this is called only for an ordinal that has no
 * pod, so every reference to a pod is stale.
 */
const hasPodRef = (claim: ClaimState | null): boolean =>
  claim?.refs.some((ref) => ref === 'pod' || ref === 'pod-loose' || ref === 'old-pod') === true;

export const firstUnhealthy = ({ members, setting }: View): Member | undefined =>
  members.find(({ pod }) => !isHealthy(setting, pod));

/**
 * Whether the pass goes on to handle condemned (out-of-range) pods. It does so if the set is Parallel, or all its pods
 * in range are healthy.
 */
export const reachesCondemned = (view: View): boolean => !view.ordered || firstUnhealthy(view) === undefined;

/** Whether the pass gets as far as updating pods. */
export const reachesUpdate = (view: View): boolean =>
  reachesCondemned(view) && (!view.ordered || view.condemned.length === 0) && view.setting.strategy === 'RollingUpdate';

export const stepsOf = ({ pass }: View, kind: Step['kind']): readonly Step[] =>
  pass.steps.filter((step) => step.kind === kind);

export const deletesFor = ({ pass }: View, why: NonNullable<Step['why']>): readonly Step[] =>
  pass.steps.filter((step) => step.why === why);

export const hasStep = ({ pass }: View, kind: Step['kind'], ordinal: number): boolean =>
  pass.steps.some((step) => step.kind === kind && step.ordinal === ordinal);

/** Resolves maxUnavailable. A percentage of replicas is rounded down, and the minimum is 1. */
export function allowedUnavailable({ maxUnavailable, replicas }: Setting): number {
  if (maxUnavailable === null) return 1;
  if (typeof maxUnavailable === 'number') return maxUnavailable;
  let whole = 0;
  while ((whole + 1) * 100 <= Number(maxUnavailable.slice(0, -1)) * replicas) whole++;
  return Math.max(1, whole);
}

/** Whether maxUnavailable applies, so that several pods may be updated at once. */
export const isBudgeted = ({ gate, correctedCounting }: Setting): boolean => gate || correctedCounting;

/**
 * Whether the stuck-rollout opt-in applies to the pod. The pod must be outdated and must never have been Ready. The set
 * must use RollingUpdate, and the pod must be at or above the partition.
 */
export function isStuck(setting: Setting, { pod, index }: Member): boolean {
  if (!setting.replaceNeverReady || setting.strategy !== 'RollingUpdate' || index < (setting.partition ?? 0))
    return false;
  return pod !== null && isOld(pod) && pod.ready === 'no' && (pod.phase === 'Pending' || pod.phase === 'Running');
}

/** Whether an opt-in lets the controller replace this pod without counting it against maxUnavailable. */
export const isFree = (setting: Setting, member: Member): boolean =>
  (setting.correctedCounting && member.pod !== null && isUnavailable(setting, member.pod)) || isStuck(setting, member);

/** Whether the member's update is in progress: it is unavailable now, and will come back at the update revision. */
export function isUnderway({ setting, pass }: View, { pod, ordinal }: Member): boolean {
  if (!isUnavailable(setting, pod) || isOld(pod)) return false;
  const created = pass.steps.find((step) => step.kind === 'create' && step.ordinal === ordinal);
  return pod !== null || created === undefined || created.revision === 'B';
}
