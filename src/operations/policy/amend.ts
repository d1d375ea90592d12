import { deepEqual } from '../../base/json.ts';
import { rfc3339 } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { PARTITION_ANNOTATION, POLICY_ANNOTATION, withOverrideHint } from '../base/data-policy.ts';
import { RECONCILING } from '../base/facts/gated-rollout.ts';
import { continueCommand, isOrphaned } from './orphaned.ts';
import { PARTITION_MANAGER, partitionOf, recordedPartition } from './partition.ts';
import { gate } from './reasons.ts';

/** An update of a StatefulSet during mutating admission. */
export interface SetUpdate {
  readonly old: KubeObject;
  readonly next: KubeObject;
  /** Empty for the main resource. */
  readonly subresource: string;
  readonly fieldManager: string | undefined;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** A new value for `object[section][field]`. */
interface FieldChange {
  readonly section: 'metadata' | 'spec' | 'status';
  readonly field: string;
  readonly value: unknown;
}

export interface Amendment {
  readonly changes: readonly FieldChange[];
  /** Shown to the client as API warnings. */
  readonly warnings: readonly string[];
}

interface Condition {
  readonly type: string;
  readonly reason?: string;
}

const UNCHANGED: Amendment = { changes: [], warnings: [] };

/** How to change an update of a StatefulSet whose partition a DataPolicy manages. Depends on the update alone. */
export function amendSetUpdate(update: SetUpdate): Amendment {
  if (update.subresource === 'status')
    return { changes: [...rolloutCondition(update), ...withheldCounts(update)], warnings: [] };
  if (update.subresource !== '') return UNCHANGED;
  return update.fieldManager === PARTITION_MANAGER ? withoutOwnership(update) : withManagedPartition(update);
}

/**
 * Reverts a client's change to the partition that the policy manages. Helm and GitOps tools write the chart's partition
 * together with the new template, which would start the rollout without any of the policy's safety checks.
 */
function withManagedPartition({ old, next }: SetUpdate): Amendment {
  const managed = recordedPartition(old);
  if (managed === undefined) return UNCHANGED;
  // Without members there is no rollout. Below a partition, the first pod would get a template that has been replaced.
  const isReset = hasNoMembers(old) && !deepEqual(old.spec.template, next.spec.template);
  const recorded = isReset ? 0 : managed;
  const name = policyNameOf(old);
  const orphaned = isOrphaned(old) && withOverrideHint(gate.PolicyDeleted({}).message, continueCommand(old));
  const changes: FieldChange[] = [];
  const warnings: string[] = [];
  if (recordedPartition(next) !== recorded) {
    const value = { ...next.metadata.annotations, [PARTITION_ANNOTATION]: String(recorded) };
    changes.push({ section: 'metadata', field: 'annotations', value });
  }
  if (isOnDelete(next)) return { changes, warnings };
  const partition = isOnDelete(old) || isReset ? recorded : partitionOf(old);
  if (partitionOf(next) !== partition) {
    const { updateStrategy } = next.spec;
    const value = { ...updateStrategy, rollingUpdate: { ...updateStrategy?.rollingUpdate, partition } };
    changes.push({ section: 'spec', field: 'updateStrategy', value });
    if (!isReset)
      warnings.push(`DataPolicy ${name} manages the partition: it stays ${partition}, not ${partitionOf(next)}`);
  }
  const isHeldBack = warnings.length > 0 || !deepEqual(old.spec.template, next.spec.template);
  return { changes, warnings: orphaned && isHeldBack && !isReset ? [orphaned] : warnings };
}

const policyNameOf = ({ metadata }: KubeObject): string =>
  metadata.annotations?.[POLICY_ANNOTATION] ?? metadata.name ?? '';

const hasNoMembers = ({ spec, status }: KubeObject): boolean => spec?.replicas === 0 && !status?.replicas;

const isOnDelete = ({ spec }: KubeObject): boolean => spec?.updateStrategy?.type === 'OnDelete';

/**
 * Removes the DataPolicy controller from `managedFields` when it writes the partition. If the controller owned that
 * field, a server-side apply of a chart that sets the partition would conflict.
 */
function withoutOwnership({ next }: SetUpdate): Amendment {
  const { managedFields = [] } = next.metadata;
  const value = managedFields.filter(({ manager }) => manager !== PARTITION_MANAGER);
  // If ours is the only entry, it has to stay: the API server treats an empty `managedFields` as "unchanged".
  if (value.length === managedFields.length || value.length === 0) return UNCHANGED;
  return { changes: [{ section: 'metadata', field: 'managedFields', value }], warnings: [] };
}

function isRolloutPending({ old, next }: SetUpdate): boolean {
  const { updatedReplicas = 0, replicas = 0 } = next.status ?? {};
  return recordedPartition(old) !== undefined && !isOnDelete(old) && updatedReplicas < replicas;
}

/**
 * Counts one member as not ready until all pods are updated, as in a rollout without a policy.
 *
 * `kubectl rollout status`, Helm 3 and Argo CD ignore conditions and the pods below the partition, but they all wait for
 * `readyReplicas`. The StatefulSet controller, Services and disruption budgets read the pods instead.
 */
function withheldCounts(update: SetUpdate): readonly FieldChange[] {
  if (!isRolloutPending(update)) return [];
  const most = Math.max(0, (update.old.spec.replicas ?? 1) - 1);
  return ['readyReplicas', 'availableReplicas']
    .filter((field) => update.next.status[field] > most)
    .map((field) => ({ section: 'status', field, value: most }));
}

/**
 * Keeps a `Reconciling` condition on the StatefulSet until all its pods are updated.
 *
 * Clients that use kstatus (Helm 4, Flux) do not wait for pods below the partition. The policy holds pods back with the
 * partition, so these clients would stop waiting as soon as `observedGeneration` is current. The condition keeps them
 * waiting. To avoid a race, it is added in the same write that updates `observedGeneration`.
 */
function rolloutCondition(update: SetUpdate): readonly FieldChange[] {
  const { old, next, now } = update;
  const isOurs = ({ type, reason }: Condition): boolean => type === RECONCILING.type && reason === RECONCILING.reason;
  const conditions: readonly Condition[] = next.status?.conditions ?? [];
  const isPending = isRolloutPending(update);
  if (isPending ? conditions.some(({ type }) => type === RECONCILING.type) : !conditions.some(isOurs)) return [];
  const condition = (old.status?.conditions as readonly Condition[] | undefined)?.find(isOurs) ?? {
    ...RECONCILING,
    lastTransitionTime: rfc3339(now),
    message: `not all pods are updated, so at least one is not counted as ready; see the status of DataPolicy ${policyNameOf(old)}`,
  };
  const value = isPending ? [...conditions, condition] : conditions.filter((each) => !isOurs(each));
  return [{ section: 'status', field: 'conditions', value }];
}
