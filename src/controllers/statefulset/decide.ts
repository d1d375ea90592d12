import { optInsOf } from '../../api/apps/stateful-set-opt-ins.ts';
import { isFinished, isTerminating } from '../../api/shared/pod-state.ts';
import type { Pod } from '../framework/objects.ts';
import { identityMatches, storageMatches } from './identity.ts';
import {
  allowedUnavailable,
  isBackingOff,
  isHeldBack,
  isRunningAndAvailable,
  isUnavailable,
  lowestUnavailable,
  membersOf,
  ownersMatch,
} from './members.ts';
import { isReplaceable, stuckMember } from './opt-ins/stuck-rollout.ts';
import { chooseWithinBudget } from './opt-ins/update-budget.ts';
import type { Action, Observed, Plan, Slot, Unit } from './plan.ts';
import { aggregateStatus } from './status.ts';
import { isMonotonic, REVISION_LABEL, type StatefulSet } from './types.ts';

const SLOW_START_LIMIT = 500;

/**
 * Plans one pass over a set: what to write and in which order (stateful_set_control.go, updateStatefulSet). Pure: the same
 * observation and time always give the same plan. Extensions to upstream behavior are in opt-ins/ and apply only if the set
 * enables them.
 */
export function decide(observed: Observed, now: number): Plan {
  const { set, pods } = observed;
  const { replicas, condemned } = membersOf(observed);
  const existing = [...replicas.filter((slot) => slot.exists).map((slot) => slot.pod), ...condemned];
  const status = aggregateStatus(observed, existing, now);
  if (isTerminating(set as unknown as Pod)) return { batches: [], status: aggregateStatus(observed, pods, now) };

  const monotonic = isMonotonic(set);
  const steps = replicas.map((slot, index) => stepReplica(observed, slot, index, now));
  const stopAt = monotonic ? steps.findIndex((step) => step.stop) : -1;
  const batches = monotonic
    ? steps.slice(0, stopAt < 0 ? steps.length : stopAt + 1).map((step) => [step.unit])
    : slowStart(steps.map((step) => step.unit));
  // An OrderedReady set has reached a desired pod that is missing or unavailable, so the plan ends here. Higher
  // ordinals, scale-downs and rollouts all wait for that pod. (`removeCondemned` has further reasons to delay a
  // scale-down.)
  if (stopAt >= 0) {
    const stuck = stuckMember(observed, replicas, stopAt);
    // Delete the stuck pod before anything else. The fault that made the pod stuck may also make other actions fail,
    // and a failed action ends the pass.
    if (stuck !== undefined) batches.unshift([[{ kind: 'delete', pod: stuck, why: 'stuck' }]]);
    return { batches: compact(batches), status };
  }

  const fixes = condemned
    .filter((pod) => !ownersMatch(observed, pod))
    .map((pod): Unit => [{ kind: 'fix-claim-owners', pod }]);
  batches.push(...fixes.map((unit) => [unit]));

  const firstUnavailable = lowestUnavailable(set, replicas, condemned, now);
  const removal = removeCondemned(set, condemned, firstUnavailable, now);
  batches.push(...(monotonic ? removal.units.map((unit) => [unit]) : slowStart(removal.units)));
  if (monotonic && removal.stop) return { batches: compact(batches), status };

  if (set.spec.updateStrategy?.type !== 'OnDelete') {
    batches.push(
      ...chooseUpdates(observed, replicas, now).map((pod) => [
        [{ kind: 'delete' as const, pod, why: 'update' as const }],
      ]),
    );
  }
  return { batches: compact(batches), status };
}

/**
 * Returns the actions for one desired replica, and whether an OrderedReady set must wait for this replica before it
 * continues.
 */
function stepReplica(observed: Observed, slot: Slot, index: number, now: number): { unit: Unit; stop: boolean } {
  const { set } = observed;
  const { pod, exists } = slot;
  if (exists && isFinished(pod)) {
    const left = isTerminating(pod) || isBackingOff(observed, pod, index, now);
    return { unit: left ? [] : [{ kind: 'delete', pod, why: 'finished' }], stop: true };
  }
  if (!exists) {
    if (isHeldBack(observed, slot)) return { unit: [], stop: true };
    return { unit: [{ kind: 'create', pod }], stop: true };
  }
  const unit: Action[] = [];
  if (pod.status?.phase === 'Pending') unit.push({ kind: 'ensure-claims', pod });
  if (isMonotonic(set) && (isTerminating(pod) || !isRunningAndAvailable(set, pod, now))) return { unit, stop: true };
  if (!identityMatches(set, pod) || !storageMatches(set, pod) || !ownersMatch(observed, pod))
    unit.push({ kind: 'repair', pod });
  return { unit, stop: false };
}

/**
 * Plans the deletion of condemned pods (pods outside the set's ordinal range), highest ordinal first. An OrderedReady
 * set deletes one pod at a time.
 */
function removeCondemned(
  set: StatefulSet,
  condemned: readonly Pod[],
  firstUnavailable: Pod | undefined,
  now: number,
): { units: Unit[]; stop: boolean } {
  const remove = (pod: Pod): Unit => [{ kind: 'delete', pod, why: 'condemned' }];
  if (!isMonotonic(set)) return { units: condemned.map((pod) => (isTerminating(pod) ? [] : remove(pod))), stop: false };
  const highest = condemned[0];
  if (highest === undefined) return { units: [], stop: false };
  // If the highest pod is already terminating, wait until it is gone. If it is unavailable, delete it only when all
  // pods with lower ordinals are available.
  const mayGo = !isTerminating(highest) && (isRunningAndAvailable(set, highest, now) || highest === firstUnavailable);
  return { units: mayGo ? [remove(highest)] : [], stop: true };
}

/** Selects outdated pods to delete, so that they are recreated at the update revision. */
function chooseUpdates(observed: Observed, replicas: readonly Slot[], now: number): Pod[] {
  const { set, update } = observed;
  const boundary = set.spec.updateStrategy?.rollingUpdate?.partition ?? 0;
  // A held-back replica has no pod yet, because an old PVC must be deleted first. Never select such a replica: its
  // placeholder pod has no UID, so the delete request could hit an unrelated pod of the same name.
  const isOld = (slot: Slot) =>
    slot.pod.metadata.labels?.[REVISION_LABEL] !== update.name &&
    !isTerminating(slot.pod) &&
    !isHeldBack(observed, slot);
  const { correctedCounting } = optInsOf(set);
  if (observed.maxUnavailable || correctedCounting) {
    const members = replicas.map((slot, index) => {
      const unavailable = isUnavailable(set, slot.pod, now);
      return {
        unavailable,
        underway: unavailable && !isOld(slot),
        replaceable: index >= boundary && isOld(slot),
        free: (correctedCounting && unavailable && slot.exists) || isReplaceable(observed, slot, index),
      };
    });
    return chooseWithinBudget(members, allowedUnavailable(set)).map((index) => replicas[index]!.pod);
  }
  for (let index = replicas.length - 1; index >= boundary; index--) {
    const slot = replicas[index]!;
    if (isOld(slot)) return [slot.pod];
    if (isUnavailable(set, slot.pod, now)) return [];
  }
  return [];
}

/**
 * Groups the units (each holds the actions for one pod) into batches of 1, 2, 4 ... 500. A failed batch ends the pass,
 * so an invalid template fails once instead of once per replica.
 */
function slowStart(units: readonly Unit[]): Unit[][] {
  const batches: Unit[][] = [];
  for (let at = 0, size = 1; at < units.length; at += size, size = Math.min(size * 2, SLOW_START_LIMIT)) {
    batches.push(units.slice(at, at + size));
    if (at + size >= units.length) break;
  }
  return batches;
}

function compact(batches: readonly (readonly Unit[])[]): Unit[][] {
  return batches.map((units) => units.filter((unit) => unit.length > 0)).filter((units) => units.length > 0);
}
