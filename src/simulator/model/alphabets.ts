import {
  type ClaimState,
  claimState,
  type Phase,
  type PodState,
  podState,
  type Readiness,
  type Revision,
  type Slot,
  slot,
} from './world.ts';

export const ABSENT = slot(null, null);
const BOTH = [false, true];
const ALL_PHASES: readonly Phase[] = ['Pending', 'Running', 'Failed', 'Succeeded', 'Unknown'];

const slotsOf = (pods: readonly PodState[]): readonly Slot[] => [ABSENT, ...pods.map((pod) => slot(pod, null))];

/**
 * Each list in this file is an alphabet: the states (slots) that the model checker tries at each ordinal of a
 * StatefulSet. This list has every combination of phase, readiness, old (A) or updated (B) revision, and termination.
 */
export const PHASES = slotsOf(
  ALL_PHASES.flatMap((phase) =>
    (['no', 'yes'] as const).flatMap((ready) =>
      (['A', 'B'] as const).flatMap((revision) =>
        BOTH.map((terminating) => podState({ phase, ready, revision, terminating })),
      ),
    ),
  ),
);

const CONDITIONS: readonly (readonly [Phase, Readiness])[] = [
  ['Pending', 'no'],
  ['Running', 'no'],
  ['Running', 'recent'],
  ['Running', 'yes'],
  ['Unknown', 'yes'],
  ['Failed', 'no'],
];

/** Three degrees of readiness: not Ready, recently Ready, and available. */
export const AVAILABILITY = slotsOf(
  CONDITIONS.flatMap(([phase, ready]) =>
    (['A', 'B'] as const).flatMap((revision) =>
      BOTH.map((terminating) => podState({ phase, ready, revision, terminating })),
    ),
  ),
);

/** Pods at three different revisions. */
export const REVISIONS = slotsOf([
  ...(['A', 'B', 'X'] as const).flatMap((revision: Revision) => [
    podState({ revision }),
    podState({ revision, phase: 'Running', ready: 'no' }),
  ]),
  podState({ revision: 'A', terminating: true }),
  podState({ revision: 'B', terminating: true }),
  podState({ revision: 'A', phase: 'Failed', ready: 'no' }),
]);

/** Pods that were never Ready, and pods that lost readiness. */
export const STUCK: readonly Slot[] = [
  ...REVISIONS,
  ...slotsOf([
    podState({ ready: 'lost' }),
    podState({ ready: 'lost', revision: 'B' }),
    podState({ phase: 'Pending', ready: 'no' }),
    podState({ ready: 'no', terminating: true }),
  ]).slice(1),
];

/**
 * Only the pod states that matter to a rollout. The list is short, so that sets with more replicas can still be
 * enumerated.
 */
export const ROLLOUT = slotsOf([
  podState({ revision: 'A' }),
  podState({ revision: 'A', ready: 'no' }),
  podState({ revision: 'B' }),
  podState({ revision: 'B', ready: 'no' }),
  podState({ revision: 'A', terminating: true }),
]);

/** Combinations of pod owner and selector match. */
export const OWNERS = slotsOf([
  ...(['set', 'other', 'none'] as const).flatMap((owner) =>
    BOTH.flatMap((selected) => BOTH.map((terminating) => podState({ owner, selected, terminating }))),
  ),
  podState({ owner: 'other', phase: 'Failed', ready: 'no' }),
  podState({ owner: 'none', phase: 'Failed', ready: 'no' }),
  podState({ drifted: true }),
  podState({ drifted: true, ready: 'no' }),
  podState({ drifted: true, owner: 'none' }),
]);

const CLAIMS: readonly (ClaimState | null)[] = [
  null,
  claimState([]),
  claimState(['set']),
  claimState(['set-loose']),
  claimState(['pod']),
  claimState(['pod-loose']),
  claimState(['old-pod']),
  claimState(['old-set']),
  claimState(['old-set', 'pod']),
  claimState(['old-pod', 'set-loose']),
  claimState(['foreign']),
  claimState(['foreign', 'set-loose']),
  claimState(['foreign-loose', 'set']),
  claimState(['foreign-loose', 'pod']),
  claimState([], true),
  claimState(['old-pod'], true),
];

/**
 * Excludes impossible combinations. If an ordinal has no pod, its PVC can be owned by an earlier pod, but not by the
 * current pod.
 */
const fits = (pod: PodState | null, claim: ClaimState | null): boolean =>
  pod !== null || claim === null || !claim.refs.some((ref) => ref === 'pod' || ref === 'pod-loose');

const withClaims = (pods: readonly (PodState | null)[], claims: readonly (ClaimState | null)[]): readonly Slot[] =>
  pods.flatMap((pod) => claims.filter((claim) => fits(pod, claim)).map((claim) => slot(pod, claim)));

/** Every combination of PVC owners. */
export const CLAIM_OWNERS = withClaims(
  [
    null,
    podState({}),
    podState({ phase: 'Pending', ready: 'no' }),
    podState({ phase: 'Failed', ready: 'no' }),
    podState({ ready: 'no', revision: 'B' }),
    podState({ terminating: true }),
  ],
  CLAIMS,
);

/** Only the common PVC states. The list is short, so that sets with more replicas can still be enumerated. */
export const CLAIM_LIVES = withClaims(
  [null, podState({}), podState({ phase: 'Pending', ready: 'no', revision: 'B' }), podState({ terminating: true })],
  [null, claimState([]), claimState(['set']), claimState(['pod']), claimState(['old-pod']), claimState([], true)],
);

/**
 * All states in a pod's lifecycle, for the multi-pass explorations in walk.ts. The pod is at the current revision, the
 * update revision, or a third one.
 */
export const LIVES = slotsOf(
  (
    [
      ['Pending', 'no'],
      ['Running', 'no'],
      ['Running', 'yes'],
      ['Failed', 'no'],
    ] as const
  ).flatMap(([phase, ready]) =>
    (['A', 'B', 'X'] as const).flatMap((revision) =>
      BOTH.map((terminating) => podState({ phase, ready, revision, terminating })),
    ),
  ),
);
