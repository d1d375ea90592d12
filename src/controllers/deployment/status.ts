import { parseTime, rfc3339 } from '../../base/time.ts';
import { limitsOf } from './limits.ts';
import { allOf, type Sets, totalOf } from './scale.ts';
import {
  type Deployment,
  type DeploymentCondition,
  type DeploymentStatus,
  type OwnedReplicaSet,
  progressDeadline,
  replicasOf,
} from './types.ts';

type Conditions = readonly DeploymentCondition[];
type NewCondition = Omit<DeploymentCondition, 'lastUpdateTime' | 'lastTransitionTime'>;

const PROGRESSING = 'Progressing';
const FAILURE = 'ReplicaFailure';
const AVAILABLE = 'NewReplicaSetAvailable';
const TIMED_OUT = 'ProgressDeadlineExceeded';
const PAUSED = 'DeploymentPaused';

const find = (conditions: Conditions, type: string): DeploymentCondition | undefined =>
  conditions.find((condition) => condition.type === type);
const without = (conditions: Conditions, type: string): Conditions =>
  conditions.filter((condition) => condition.type !== type);

/**
 * Sets a condition. An existing condition with the same status and reason is updated only if `renew` is true.
 */
function withCondition(conditions: Conditions, next: NewCondition, now: number, renew = false): Conditions {
  const before = find(conditions, next.type);
  if (!renew && before?.status === next.status && before.reason === next.reason) return conditions;
  const time = rfc3339(now);
  const lastTransitionTime = before?.status === next.status ? (before.lastTransitionTime ?? time) : time;
  return [...without(conditions, next.type), { ...next, lastUpdateTime: time, lastTransitionTime }];
}

const progressing = (status: string, reason: string, message: string): NewCondition => ({
  type: PROGRESSING,
  status,
  reason,
  message,
});

/** Whether all replicas are updated and available, and no old pods remain. */
export function isComplete(deployment: Deployment, status: DeploymentStatus): boolean {
  const wanted = replicasOf(deployment);
  const { updatedReplicas = 0, replicas = 0, availableReplicas = 0, observedGeneration = 0 } = status;
  return (
    updatedReplicas === wanted &&
    replicas === wanted &&
    availableReplicas === wanted &&
    observedGeneration >= (deployment.metadata.generation ?? 0)
  );
}

/** The result of a pass, from which the Deployment's status is computed. */
export interface Outcome {
  readonly sets: Sets;
  /** True if the newest ReplicaSet was created in this pass. */
  readonly created: boolean;
  readonly rollsOut: boolean;
}

export function statusOf(deployment: Deployment, outcome: Outcome, now: number): DeploymentStatus {
  const { sets, rollsOut } = outcome;
  const counts = countsOf(deployment, sets);
  let conditions = announced(deployment, outcome, now);
  const enough = (counts.availableReplicas ?? 0) >= replicasOf(deployment) - limitsOf(deployment).maxUnavailable;
  const available = {
    type: 'Available',
    status: enough ? 'True' : 'False',
    reason: enough ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable',
    message: enough ? 'Deployment has minimum availability.' : 'Deployment does not have minimum availability.',
  };
  conditions = withCondition(conditions, available, now);
  if (rollsOut) conditions = withFailure(withProgress(deployment, sets, counts, conditions, now), sets, now);
  return { ...counts, ...(conditions.length === 0 ? {} : { conditions }) };
}

function countsOf(deployment: Deployment, sets: Sets): DeploymentStatus {
  const all = allOf(sets);
  type Count = 'replicas' | 'readyReplicas' | 'availableReplicas' | 'terminatingReplicas';
  const sum = (name: Count, of: readonly OwnedReplicaSet[] = all): number =>
    of.reduce((total, { status }) => total + (status?.[name] ?? 0), 0);
  const counts = {
    observedGeneration: deployment.metadata.generation ?? 0,
    replicas: sum('replicas'),
    updatedReplicas: sets.newest?.status?.replicas ?? 0,
    readyReplicas: sum('readyReplicas'),
    availableReplicas: sum('availableReplicas'),
    unavailableReplicas: Math.max(0, totalOf(all) - sum('availableReplicas')),
  };
  const { collisionCount } = deployment.status ?? {};
  // The Deployment's terminatingReplicas is the sum over its ReplicaSets. That sum is unknown if a ReplicaSet has been
  // reconciled but does not report the field.
  const known = all.every(
    ({ status }) => status?.terminatingReplicas !== undefined || (status?.observedGeneration ?? 0) === 0,
  );
  return {
    ...Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0)),
    ...(known ? { terminatingReplicas: sum('terminatingReplicas') } : {}),
    ...(collisionCount === undefined ? {} : { collisionCount }),
  };
}

/**
 * Updates the Progressing condition to report a pause or a resume. Also reports that the new ReplicaSet was created or
 * found.
 */
function announced(deployment: Deployment, { sets: { newest }, created }: Outcome, now: number): Conditions {
  const conditions = deployment.status?.conditions ?? [];
  if (progressDeadline(deployment) === null) return conditions;
  const paused = withPause(deployment, conditions, now);
  if (newest === null) return paused;
  const { name } = newest.metadata;
  if (created)
    return withCondition(paused, progressing('True', 'NewReplicaSetCreated', `Created new replica set "${name}"`), now);
  if (find(paused, PROGRESSING) !== undefined) return paused;
  return withCondition(paused, progressing('True', 'FoundNewReplicaSet', `Found new replica set "${name}"`), now);
}

/**
 * Sets the Progressing condition when the Deployment is paused or resumed, so that time spent paused does not count
 * toward the progress deadline.
 */
function withPause({ spec, metadata }: Deployment, conditions: Conditions, now: number): Conditions {
  const reason = find(conditions, PROGRESSING)?.reason;
  if (reason === TIMED_OUT || metadata.deletionTimestamp !== undefined) return conditions;
  if (spec.paused === true)
    return withCondition(conditions, progressing('Unknown', PAUSED, 'Deployment is paused'), now);
  if (reason !== PAUSED) return conditions;
  return withCondition(conditions, progressing('Unknown', 'DeploymentResumed', 'Deployment is resumed'), now);
}

/**
 * Updates the Progressing condition during a rollout (upstream: pkg/controller/deployment/progress.go,
 * syncRolloutStatus).
 */
function withProgress(
  deployment: Deployment,
  { newest }: Sets,
  counts: DeploymentStatus,
  conditions: Conditions,
  now: number,
): Conditions {
  if (progressDeadline(deployment) === null) return without(conditions, PROGRESSING);
  const before = find(conditions, PROGRESSING);
  if ((counts.replicas ?? 0) === (counts.updatedReplicas ?? 0) && before?.reason === AVAILABLE) return conditions;
  const { name } = (newest ?? deployment).metadata;
  const subject = `${newest === null ? 'Deployment' : 'ReplicaSet'} "${name}"`;
  if (isComplete(deployment, counts)) {
    const next = progressing('True', AVAILABLE, `${subject} has successfully progressed.`);
    return withCondition(conditions, next, now);
  }
  if (hasProgressed(deployment.status ?? {}, counts)) {
    const next = progressing('True', 'ReplicaSetUpdated', `${subject} is progressing.`);
    return withCondition(conditions, next, now, true);
  }
  if (!hasTimedOut(deployment, before, now)) return conditions;
  return withCondition(conditions, progressing('False', TIMED_OUT, `${subject} has timed out progressing.`), now);
}

function hasProgressed(before: DeploymentStatus, after: DeploymentStatus): boolean {
  const oldOnes = ({ replicas = 0, updatedReplicas = 0 }: DeploymentStatus): number => replicas - updatedReplicas;
  const grew = (name: 'updatedReplicas' | 'readyReplicas' | 'availableReplicas'): boolean =>
    (after[name] ?? 0) > (before[name] ?? 0);
  return (
    grew('updatedReplicas') || oldOnes(after) < oldOnes(before) || grew('readyReplicas') || grew('availableReplicas')
  );
}

const deadlineOf = (deployment: Deployment, condition: DeploymentCondition): number =>
  parseTime(condition.lastUpdateTime) + (progressDeadline(deployment) ?? 0) * 1000;

function hasTimedOut(deployment: Deployment, before: DeploymentCondition | undefined, now: number): boolean {
  // If the reason is AVAILABLE, the condition is left over from the last successful rollout. Its old timestamp must not
  // make a new rollout time out.
  if (before === undefined || before.reason === AVAILABLE) return false;
  return before.reason === TIMED_OUT || deadlineOf(deployment, before) < now;
}

/** Copies ReplicaFailure from the ReplicaSets, preferring the newest one's. */
function withFailure(conditions: Conditions, { newest, old }: Sets, now: number): Conditions {
  const failures = [newest, ...old].flatMap((set) => set?.status?.conditions ?? []);
  const failure = failures.find(({ type }) => type === FAILURE);
  if (failure === undefined) return without(conditions, FAILURE);
  const { status, reason = '', message = '', lastTransitionTime } = failure;
  const known = find(conditions, FAILURE);
  if (known?.status === status && known.reason === reason) return conditions;
  const time = lastTransitionTime ?? rfc3339(now);
  return [
    ...without(conditions, FAILURE),
    { type: FAILURE, status, reason, message, lastUpdateTime: time, lastTransitionTime: time },
  ];
}

/** The status of a Deployment whose new ReplicaSet could not be created. */
export function failedStatus(deployment: Deployment, message: string, now: number): DeploymentStatus {
  const { conditions = [], ...status } = deployment.status ?? {};
  if (progressDeadline(deployment) === null) return deployment.status ?? {};
  return { ...status, conditions: withCondition(conditions, progressing('False', CREATE_ERROR, message), now) };
}

export const CREATE_ERROR = 'ReplicaSetCreateError';

/** Milliseconds until the progress deadline, or null if no rollout is in progress. */
export function timesOutInMs(deployment: Deployment, status: DeploymentStatus, now: number): number | null {
  const condition = find(status.conditions ?? [], PROGRESSING);
  if (progressDeadline(deployment) === null || condition === undefined) return null;
  if (isComplete(deployment, status) || condition.reason === TIMED_OUT) return null;
  // Add a second, because condition times are truncated to seconds.
  return Math.max(0, deadlineOf(deployment, condition) - now) + 1000;
}
