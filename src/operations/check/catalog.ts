import type { Rule } from '../base/finding.ts';
import type { CheckSeverity } from './rule.ts';
import { CHECKS } from './rules/index.ts';

interface CatalogEntry {
  readonly id: string;
  /** The check's default severity. A single finding may be more or less severe. */
  readonly severity: CheckSeverity;
  /** One line, without a full stop. */
  readonly summary: string;
  /** Absent if the entry is a cause of `perdure why`, because a cause may cite a different rule in each finding. */
  readonly rule?: Rule;
  readonly from: 'check' | 'why';
}

/** The causes of `perdure why` that `perdure check` reports too. */
const CAUSES: Readonly<Record<string, readonly [CheckSeverity, string]>> = {
  autoscaled: ['note', 'A HorizontalPodAutoscaler sets the number of members'],
  'blocked-at-ordinal': ['warning', 'OrderedReady is waiting for a pod that is not Ready'],
  'budget-empty': ['warning', 'A PodDisruptionBudget selects no pods'],
  'budget-exhausted': ['warning', 'The PodDisruptionBudget currently allows no evictions'],
  'budget-overlap': ['warning', 'Several PodDisruptionBudgets select the same pod, so it cannot be evicted'],
  'budget-unsynced': ['warning', 'The disruption controller cannot compute the status of the PodDisruptionBudget'],
  'budget-zero': ['warning', 'The PodDisruptionBudget can never allow an eviction'],
  'cannot-fail-over': ['warning', 'Failover is on, but no standby is known to be able to take over'],
  'claim-blocks-creation': ['warning', 'A claim prevents a pod from being created'],
  'claim-full': ['warning', 'A volume is out of space or inodes, or nearly so'],
  'claim-lost': ['warning', "A claim's PersistentVolume no longer exists"],
  'claim-resize': ['warning', 'The expansion of a claim has not finished'],
  'claim-terminating': ['warning', 'A claim is being deleted while a pod uses it'],
  'claims-smaller': ['warning', 'Claims are smaller than their template'],
  'clients-affected': ['warning', 'Clients of the database are rejected, wait for locks or get errors, or soon will'],
  'condemned-wait': ['warning', 'A scale-down is waiting for a pod'],
  'config-changed': ['risk', 'A Secret or ConfigMap changed after the pods started'],
  'creation-refused': ['warning', 'The API server rejects the pods or claims of the StatefulSet'],
  'data-unhealthy': [
    'warning',
    'The members report another problem, such as refused writes, broken replication or different data',
  ],
  'evicted-repeatedly': ['warning', 'The kubelet keeps evicting a pod'],
  'data-left-behind': ['warning', 'An unused claim has the data of an earlier database'],
  'frozen-image': ['risk', 'An image is from an archive that gets no updates'],
  'floating-image': ['risk', 'An image has no tag, or the tag `latest`'],
  'governing-service': ['warning', 'The governing Service is missing, is not headless, or selects other pods'],
  'held-by-policy': ['warning', 'The DataPolicy is holding a rollout or scale-down'],
  'log-retained': ['warning', 'A replication slot holds much of a volume that is filling up'],
  'may-not-stop': ['risk', 'Stopping a member now would lose data or quorum'],
  'leader-may-return': ['warning', 'A former leader on an unreachable node may return and accept writes'],
  'member-lags': ['warning', 'A follower is behind the leader'],
  'member-silent': ['warning', 'A member did not report its state'],
  'member-unhealthy': ['warning', 'The database reports a member as unhealthy or recovering'],
  'missing-pod': ['warning', 'A pod of the StatefulSet has not been created'],
  'next-start-fails': ['risk', 'A Secret, ConfigMap, key or ServiceAccount that running pods need to start is gone'],
  'no-budget': ['risk', 'The StatefulSet has no PodDisruptionBudget'],
  'no-failover': ['warning', 'No replica would be promoted if the leader failed'],
  'no-leader': ['warning', 'No member reports that it is the leader'],
  'no-operator': ['warning', 'No operator is applying the DataPolicy'],
  'no-readiness': ['risk', 'No container has a readiness probe'],
  'node-pressure': ['warning', "A member's node is low on memory, disk space or process IDs"],
  'object-terminating': ['warning', 'A deleted PodDisruptionBudget is held by a finalizer'],
  'on-delete-outdated': ['note', 'Pods run an old revision because the update strategy is OnDelete'],
  'operator-together': ['note', 'All replicas of the operator run on one node'],
  'database-held': ['note', 'The database is held, because it leads in another cluster'],
  'orphaned-claims': ['note', 'Claims of removed replicas still exist'],
  'overlapping-selectors': ['warning', "Another StatefulSet's selector matches the same pods"],
  'parallel-crash-loop': ['warning', 'Pods that were started in parallel keep crashing'],
  'partition-ahead': ['note', 'Pods below the rollout partition already run the new revision'],
  'partition-holds': ['note', 'The rollout partition keeps pods on the old revision'],
  'partition-void': ['note', 'The rollout partition has no effect, because the old revision is no longer recorded'],
  'prestop-overruns': ['warning', 'The preStop hook takes the whole termination grace period'],
  'priority-class-missing': ['warning', "The pods' PriorityClass does not exist"],
  'quota-exceeded': ['warning', 'A ResourceQuota prevents a pod or claim from being created'],
  'recent-restarts': ['warning', 'A container restarted recently'],
  'recreated-claim': ['warning', 'A member started on a new, empty claim'],
  'recreated-repeatedly': ['warning', 'A pod keeps being deleted and recreated'],
  'replicas-together': ['risk', 'Too many replicas run on one node or in one zone'],
  'reused-claim': ['note', 'After a scale-up, a member starts on the claim it had before'],
  'rollout-waits': ['warning', 'A rollout is waiting for a pod'],
  'service-account-missing': ['warning', "The pods' ServiceAccount does not exist"],
  'service-broken': ['warning', 'A Service does not lead to the members'],
  'set-terminating': ['warning', 'The deletion of the StatefulSet has not finished'],
  'several-leaders': ['warning', 'More than one member reports that it is the leader'],
  'squatted-name': ['warning', 'A pod that the StatefulSet does not own has the name of one of its pods'],
  'state-differs': ['warning', 'The status differs from the spec, and no other cause applies'],
  'stuck-rollout': ['warning', 'A rollout is stuck on a pod of the new revision'],
  'stuck-rollout-trap': ['warning', 'The template was fixed, but the controller does not replace the broken pod'],
  'unfinished-operation': ['warning', 'A restore or change was interrupted, and has not finished'],
  'unready-pods': ['warning', 'Pods of the StatefulSet are not Ready'],
};

/** Every ID that `perdure check` can report. */
export const CHECK_CATALOG: readonly CatalogEntry[] = [
  ...CHECKS.map(({ id, severity, summary, rule }): CatalogEntry => ({ id, severity, summary, rule, from: 'check' })),
  ...Object.entries(CAUSES).map(([id, [severity, summary]]): CatalogEntry => ({ id, severity, summary, from: 'why' })),
];
