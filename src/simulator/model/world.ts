/** A world is everything that one StatefulSet controller pass can see, as plain data that is small enough to enumerate. */

export type Phase = 'Pending' | 'Running' | 'Failed' | 'Succeeded' | 'Unknown';
/**
 * A pod's readiness:
 * - `no`: was never Ready.
 * - `lost`: was Ready, but is not now.
 * - `recent`: Ready for less than minReadySeconds, so not yet available.
 * - `yes`: Ready and available. The model uses the boundary case, a pod that became Ready exactly minReadySeconds ago.
 */
export type Readiness = 'no' | 'lost' | 'recent' | 'yes';
/** `A` is the revision before the update, `B` the update revision, `X` one that is neither. */
export type Revision = 'A' | 'B' | 'X';
/** The pod's controller: this set, an earlier set of the same name, or none. */
type PodOwner = 'set' | 'other' | 'none';

export interface PodState {
  /** Identifies the state. States are interned, so two states with equal fields are the same object. */
  readonly id: number;
  readonly phase: Phase;
  readonly ready: Readiness;
  readonly revision: Revision;
  readonly terminating: boolean;
  readonly owner: PodOwner;
  /** Whether the pod's labels match the StatefulSet's selector. */
  readonly selected: boolean;
  /** True if the pod lacks its `statefulset.kubernetes.io/pod-name` label. */
  readonly drifted: boolean;
}

/**
 * One owner reference of a PVC:
 * - `set`, `pod`: the current StatefulSet, or the current pod at the PVC's ordinal.
 * - `old-set`, `old-pod`: an earlier object with the same name but another UID.
 * - `foreign`: an unrelated owner.
 *
 * A reference has `controller: true` unless its name ends in `-loose`.
 */
export type ClaimRef = 'set' | 'set-loose' | 'pod' | 'pod-loose' | 'old-set' | 'old-pod' | 'foreign' | 'foreign-loose';

export interface ClaimState {
  readonly id: number;
  readonly deleting: boolean;
  readonly refs: readonly ClaimRef[];
}

/** The pod and PVC at one ordinal. Equal slots are the same object. */
export interface Slot {
  readonly id: number;
  readonly pod: PodState | null;
  readonly claim: ClaimState | null;
}

export type RetentionChoice = 'Retain' | 'Delete';

/** The set's spec and other inputs that are constant within one exploration. */
export interface Setting {
  readonly policy: 'OrderedReady' | 'Parallel';
  readonly strategy: 'RollingUpdate' | 'OnDelete';
  /** null means that there is no rollingUpdate block. */
  readonly partition: number | null;
  readonly maxUnavailable: number | string | null;
  /** The MaxUnavailableStatefulSet feature gate. */
  readonly gate: boolean;
  readonly start: number;
  readonly replicas: number;
  readonly minReadySeconds: number;
  readonly whenScaled: RetentionChoice;
  readonly whenDeleted: RetentionChoice;
  /** True if the set has one volumeClaimTemplate, and false if it has none. */
  readonly claims: boolean;
  /** The set has a deletionTimestamp. */
  readonly deleting: boolean;
  /** Whether the set has the annotation `perdure.dev/max-unavailable-counting: corrected`. */
  readonly correctedCounting: boolean;
  /** Whether the set has the annotation `perdure.dev/stuck-rollout: replace-never-ready`. */
  readonly replaceNeverReady: boolean;
  /** The ordinals in the annotation `perdure.dev/reserved-ordinals`, which get no pods. Null if it is not set. */
  readonly reserved: readonly number[] | null;
}

export interface World {
  readonly setting: Setting;
  /** The slots, indexed by ordinal from 0. They cover at least the set's range of ordinals. */
  readonly slots: readonly Slot[];
  /** Revision named by status.currentRevision. */
  readonly current: Revision;
  /** status.currentReplicas as last written. */
  readonly statusCurrentReplicas: number;
}

export const DEFAULT_SETTING: Setting = {
  policy: 'OrderedReady',
  strategy: 'RollingUpdate',
  partition: 0,
  maxUnavailable: null,
  gate: false,
  start: 0,
  replicas: 3,
  minReadySeconds: 0,
  whenScaled: 'Retain',
  whenDeleted: 'Retain',
  claims: false,
  deleting: false,
  correctedCounting: false,
  replaceNeverReady: false,
  reserved: null,
};

/** These maps intern the states, so that equal states are the same object. Each has a few hundred entries. */
const podStates = new Map<number, PodState>();
const claimStates = new Map<string, ClaimState>();
const slots = new Map<number, Slot>();
/** Upper bound on the number of claim states. */
const MOST_CLAIMS = 1000;

const FRESH: Omit<PodState, 'id'> = {
  phase: 'Running',
  ready: 'yes',
  revision: 'A',
  terminating: false,
  owner: 'set',
  selected: true,
  drifted: false,
};

const PHASES: readonly Phase[] = ['Pending', 'Running', 'Failed', 'Succeeded', 'Unknown'];
const READINESS: readonly Readiness[] = ['no', 'lost', 'recent', 'yes'];
const REVISIONS: readonly Revision[] = ['A', 'B', 'X'];
const OWNERS: readonly PodOwner[] = ['set', 'other', 'none'];

/** The pod state with these properties. The defaults describe a healthy pod at revision A. */
export function podState(parts: Partial<Omit<PodState, 'id'>> = {}): PodState {
  const { phase, ready, revision, terminating, owner, selected, drifted } = { ...FRESH, ...parts };
  let key = PHASES.indexOf(phase) * 4 + READINESS.indexOf(ready);
  key = (key * 3 + REVISIONS.indexOf(revision)) * 3 + OWNERS.indexOf(owner);
  key = key * 8 + (terminating ? 4 : 0) + (selected ? 2 : 0) + (drifted ? 1 : 0);
  let state = podStates.get(key);
  if (state === undefined) {
    state = { id: podStates.size, phase, ready, revision, terminating, owner, selected, drifted };
    podStates.set(key, state);
  }
  return state;
}

export function claimState(refs: readonly ClaimRef[] = [], deleting = false): ClaimState {
  const key = `${deleting}/${refs.join('+')}`;
  let state = claimStates.get(key);
  if (state === undefined) {
    state = { id: claimStates.size, deleting, refs };
    claimStates.set(key, state);
  }
  return state;
}

export function slot(pod: PodState | null, claim: ClaimState | null): Slot {
  const at = (pod === null ? 0 : pod.id + 1) * MOST_CLAIMS + (claim === null ? 0 : claim.id + 1);
  let known = slots.get(at);
  if (known === undefined) {
    known = { id: slots.size, pod, claim };
    slots.set(at, known);
  }
  return known;
}

/** Formats the fields that differ from the defaults: `policy=Parallel replicas=2 partition=1`. */
export function describeSetting(setting: Setting): string {
  return (Object.keys(DEFAULT_SETTING) as (keyof Setting)[])
    .filter((key) => key === 'policy' || key === 'replicas' || setting[key] !== DEFAULT_SETTING[key])
    .map((key) => `${key}=${setting[key] ?? 'none'}`)
    .join(' ');
}

/** Formats a world on one line: `policy=OrderedReady replicas=2 … | 0: Running/ready yes/A | 1: absent`. */
export function describeWorld(world: World): string {
  const { setting, current, statusCurrentReplicas } = world;
  const members = world.slots.map(({ pod, claim }, ordinal) => {
    const where = claim === null ? 'no claim' : `claim[${claim.refs.join('+')}]${claim.deleting ? ' deleting' : ''}`;
    return `${ordinal}: ${pod === null ? 'absent' : describePod(pod)}${setting.claims ? ` ${where}` : ''}`;
  });
  const status = `current=${current} status.currentReplicas=${statusCurrentReplicas}`;
  return [`${describeSetting(setting)} ${status}`, ...members].join(' | ');
}

function describePod(pod: PodState): string {
  const marks = [
    pod.terminating ? 'terminating' : '',
    pod.owner === 'set' ? '' : `owner ${pod.owner}`,
    pod.selected ? '' : 'other labels',
    pod.drifted ? 'drifted' : '',
  ].filter((mark) => mark !== '');
  return [`${pod.phase}/ready ${pod.ready}/${pod.revision}`, ...marks].join(' ');
}

export const isReady = ({ ready }: PodState): boolean => ready === 'yes' || ready === 'recent';
