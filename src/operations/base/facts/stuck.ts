import { parseTime } from '../../../base/time.ts';
import type { Pod } from '../observed.ts';
import type { World } from '../world.ts';
import {
  conditionOf,
  containersOf,
  isDone,
  isReady,
  isTerminating,
  revisionLabel,
  startFailureOf,
  unreadyFor,
} from './pod-facts.ts';
import { isRolling } from './rollout.ts';
import type { SetFacts } from './set-facts.ts';

/** A rollout counts as stuck once its new pod has been not Ready for this long. */
const STUCK_AFTER_MS = 60_000;

/** A container cannot start or has already exited, so waiting will not help. */
const hasFailed = (pod: Pod): boolean =>
  startFailureOf(pod) !== undefined ||
  containersOf(pod).some(({ status, init }) => !init && (status?.restartCount ?? 0) > 0);

const unready = (pod: Pod): boolean => !isReady(pod) && !isTerminating(pod) && !isDone(pod);

/**
 * Detects the deadlock of kubernetes#67250. The blocking pod is at an outdated revision and is not Ready, but the
 * controller waits for that pod to become Ready before replacing it (stateful_set_control.go, updateStatefulSet).
 */
export function isTrapped({ blocker, updateRevision, onDelete, ordered, boundary }: SetFacts): boolean {
  if (!ordered || onDelete || blocker?.pod == null || updateRevision === '') return false;
  return unready(blocker.pod) && revisionLabel(blocker.pod) !== updateRevision && blocker.ordinal >= boundary;
}

/** The blocking pod is at the rollout's new revision and does not become Ready. */
export function isBrokenUpdate(facts: SetFacts, world: World): boolean {
  const { blocker, updateRevision, currentRevision, onDelete } = facts;
  if (onDelete || blocker?.pod == null || updateRevision === '' || updateRevision === currentRevision) return false;
  if (!unready(blocker.pod) || revisionLabel(blocker.pod) !== updateRevision || !isRolling(facts)) return false;
  return unreadyFor(blocker.pod, world) >= STUCK_AFTER_MS || hasFailed(blocker.pod);
}

/** Timestamps that are closer than this count as equal, because Kubernetes records them in whole seconds. */
const SAME_SECOND_MS = 1000;

/**
 * Whether the pod has never been Ready. This is assumed if its Ready condition has not changed since the pod started.
 * The opt-in `stuck-rollout: replace-never-ready` replaces only such pods.
 */
export function neverReady(pod: Pod): boolean {
  const changed = parseTime(conditionOf(pod, 'Ready')?.lastTransitionTime);
  return (
    Number.isNaN(changed) ||
    changed - parseTime(pod.status.startTime ?? pod.metadata.creationTimestamp) < SAME_SECOND_MS
  );
}
