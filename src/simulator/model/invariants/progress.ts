import {
  deletesFor,
  firstUnhealthy,
  hasStep,
  isFinished,
  isHealthy,
  isHeldBack,
  isUnavailable,
  type Member,
  reachesCondemned,
  type View,
} from '../view.ts';
import { followsTable, isStale } from './claims.ts';
import type { Invariant } from './invariant.ts';

/**
 * Returns the in-range members that a pass (one reconcile) reaches. A Parallel set processes all of them. An
 * OrderedReady set stops after the first unhealthy member.
 */
function reached(view: View): readonly Member[] {
  const first = view.ordered ? firstUnhealthy(view) : undefined;
  return first === undefined ? view.members : view.members.filter((member) => member.ordinal <= first.ordinal);
}

const hasDelete = (view: View, why: 'finished' | 'condemned' | 'update', ordinal: number) =>
  deletesFor(view, why).some((step) => step.ordinal === ordinal);

/**
 * Checks that the pass did what was required. The `must` callback selects the members that need an action. The `is`
 * callback tells whether a member got that action.
 */
function obliged(
  view: View,
  members: readonly Member[],
  must: (member: Member) => boolean,
  is: (member: Member) => boolean,
  what: string,
) {
  if (view.setting.deleting) return null;
  const due = members.filter(must);
  if (due.length === 0) return null;
  const forgotten = due.find((member) => !is(member));
  return forgotten === undefined ? true : `pod ${forgotten.ordinal} is ${what}`;
}

/** L1: a missing pod that the pass reaches is created. */
export const missingIsCreated: Invariant = {
  id: 'L1',
  name: 'missing-is-created',
  check: (view) =>
    obliged(
      view,
      reached(view),
      (member) => member.pod === null && !isHeldBack(view.setting, member),
      ({ ordinal }) => hasStep(view, 'create', ordinal),
      'missing and not created',
    ),
};

/** L1: a finished pod that the pass reaches is replaced. */
export const finishedIsReplaced: Invariant = {
  id: 'L1',
  name: 'finished-is-replaced',
  check: (view) =>
    obliged(
      view,
      reached(view),
      ({ pod }) => pod !== null && isFinished(pod) && !pod.terminating,
      ({ ordinal }) => hasDelete(view, 'finished', ordinal),
      'finished and not replaced',
    ),
};

/** L1: if the pass reaches a Pending pod, even a terminating one, it creates the pod's missing PVCs. */
export const pendingGetsClaims: Invariant = {
  id: 'L1',
  name: 'pending-gets-claims',
  check: (view) =>
    obliged(
      view,
      reached(view),
      ({ pod }) => pod?.phase === 'Pending',
      ({ ordinal }) => hasStep(view, 'ensure-claims', ordinal),
      'Pending and its claims are not seen to',
    ),
};

/**
 * L1: the pass repairs a pod whose identity or PVC owners are wrong. Unhealthy pods of an OrderedReady set are exempt,
 * because the pass stops at such a pod without repairing it.
 */
export const driftIsRepaired: Invariant = {
  id: 'L1',
  name: 'drift-is-repaired',
  check: (view) =>
    obliged(
      view,
      reached(view),
      (member) => isDrifted(view, member),
      ({ ordinal }) => hasStep(view, 'repair', ordinal),
      'not as it should be and not repaired',
    ),
};

function isDrifted({ setting, ordered }: View, { pod, claim, ordinal }: Member): boolean {
  if (pod === null || isFinished(pod) || (ordered && !isHealthy(setting, pod))) return false;
  return pod.drifted || differs(claim, setting, ordinal);
}

const differs = (claim: Member['claim'], setting: View['setting'], ordinal: number): boolean =>
  setting.claims && claim !== null && !isStale(claim) && !followsTable(setting, ordinal, claim);

/**
 * L1: the owner references on the PVCs of condemned (out-of-range) pods are fixed, even if the pods are terminating.
 */
export const condemnedClaimsAreFixed: Invariant = {
  id: 'L1',
  name: 'condemned-claims-are-fixed',
  check: (view) =>
    obliged(
      view,
      reachesCondemned(view) ? view.condemned : [],
      ({ claim, ordinal }) => differs(claim, view.setting, ordinal),
      ({ ordinal }) => hasStep(view, 'fix-claim-owners', ordinal),
      'condemned and its claim keeps its owners',
    ),
};

/**
 * L1: condemned pods are deleted. A Parallel set deletes them all at once. An OrderedReady set deletes only the highest
 * ordinal. If that pod is unhealthy, it is deleted only when no lower pod is unavailable.
 */
export const condemnedGo: Invariant = {
  id: 'L1',
  name: 'condemned-go',
  check(view) {
    const { condemned, setting, ordered } = view;
    const lowest = condemned.findLast(({ pod }) => isUnavailable(setting, pod));
    const turn = ordered ? condemned.slice(0, 1) : condemned;
    return obliged(
      view,
      reachesCondemned(view) ? turn : [],
      (member) => !member.pod!.terminating && (!ordered || isHealthy(setting, member.pod) || member === lowest),
      ({ ordinal }) => hasDelete(view, 'condemned', ordinal),
      'condemned and not deleted',
    );
  },
};
