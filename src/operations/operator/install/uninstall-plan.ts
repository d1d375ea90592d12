import { keyOf } from '../../../client/meta.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { OperationError } from '../../base/context.ts';
import { type DataPolicy, policyFor, policySpec, withoutOverrideHint } from '../../base/data-policy.ts';
import { isMarkedForFailover } from '../../base/failover.ts';
import { type Reason, reasons } from '../../base/reason.ts';
import { counted, detail, listed } from '../../base/text.ts';
import { isPartitionManaged } from '../../policy/partition.ts';
import { isUpdated } from '../release.ts';

export interface UninstallPlan {
  readonly namespace: string;
  /**
   * The StatefulSets whose rollouts the operator controls through `rollingUpdate.partition`, as `namespace/name`. The
   * uninstall resets that field.
   */
  readonly released: readonly string[];
  /** The operations that the uninstall would interrupt, or let continue without safety checks. */
  readonly risks: readonly Reason[];
  /** The objects that the uninstall does not delete. */
  readonly stays: readonly Reason[];
}

export interface UninstallFacts {
  readonly namespace: string;
  readonly sets: readonly KubeObject[];
  readonly policies: readonly DataPolicy[];
  readonly schedules: readonly KubeObject[];
  /** For each StatefulSet that the operator is recreating, the command that finishes the recreation. */
  readonly recreating: ReadonlyMap<string, string>;
  /** Pods that a command such as `perdure move` keeps stopped with its finalizer. */
  readonly heldPods: readonly KubeObject[];
  readonly hasOwnCertificate: boolean;
}

const say = reasons({
  RolloutContinues: (p: { set: string; hold: string | undefined }) =>
    `the rollout of ${p.set} continues without gates${p.hold === undefined ? '' : `, although it is held${detail(p.hold)}`}`,
  ScaleDownContinues: (p: { set: string }) => `the scale-down of ${p.set} continues without gates`,
  ActionAbandoned: (p: { policy: string; action: string }) =>
    `the action ${p.action} of DataPolicy ${p.policy} is neither finished nor undone`,
  RecreationInterrupted: (p: { set: string; command: string }) =>
    `the operator is recreating ${p.set}. To finish that: ${p.command}`,
  RoleLabelsFreeze: (p: { policies: readonly string[] }) =>
    `the role labels and Services of ${listed(p.policies)} no longer follow the leader`,
  DataStays: (_: Record<string, never>) => 'all StatefulSets, claims and backups, and the CRDs',
  StandbysStay: (p: { sets: readonly string[] }) =>
    `the standbys of ${listed(p.sets)}, but commits no longer wait for them, and nothing fails over`,
  PoliciesStay: (p: { count: number }) =>
    `${counted(p.count, 'DataPolicy', 'DataPolicies')}, no longer enforced or updated`,
  SchedulesStay: (p: { count: number }) => `${counted(p.count, 'BackupSchedule')}, from which no more backups start`,
  NamespaceStays: (p: { namespace: string }) =>
    `namespace ${p.namespace} with the expired Lease, from which "perdure why" knows that no operator runs`,
  CertificateStays: (_: Record<string, never>) => 'the Secret with your own webhook certificate',
  ChangeUnfinished: (p: { pods: readonly string[] }) =>
    `the finalizer of ${listed(p.pods)}, which belongs to an unfinished command such as resize; run that again`,
});

function risksOf(set: KubeObject, policies: readonly DataPolicy[]): readonly Reason[] {
  const { namespace = '', name = '' } = set.metadata;
  const status = policyFor(namespace, name, policies)?.status;
  const hold = status?.phase === 'Held' ? withoutOverrideHint(status) : undefined;
  return [
    ...(isPartitionManaged(set) && !isUpdated(set) ? [say.RolloutContinues({ set: keyOf(set), hold })] : []),
    ...(status && set.status?.replicas > set.spec.replicas ? [say.ScaleDownContinues({ set: keyOf(set) })] : []),
  ];
}

export function planUninstall(facts: UninstallFacts): UninstallPlan {
  const { namespace, sets, policies, schedules, recreating, heldPods, hasOwnCertificate } = facts;
  const labelling = policies.filter((policy) => policySpec(policy).labelRoles).map(keyOf);
  const armed = sets.filter(isMarkedForFailover).map(keyOf);
  return {
    namespace,
    released: sets.filter(isPartitionManaged).map(keyOf),
    risks: [
      ...sets.flatMap((set) => risksOf(set, policies)),
      ...policies.flatMap((policy) =>
        policy.status?.action ? say.ActionAbandoned({ policy: keyOf(policy), action: policy.status.action.name }) : [],
      ),
      ...[...recreating].map(([set, command]) => say.RecreationInterrupted({ set, command })),
      ...(labelling.length > 0 ? [say.RoleLabelsFreeze({ policies: labelling })] : []),
    ],
    stays: [
      say.DataStays({}),
      ...(armed.length > 0 ? [say.StandbysStay({ sets: armed })] : []),
      ...(policies.length > 0 ? [say.PoliciesStay({ count: policies.length })] : []),
      ...(schedules.length > 0 ? [say.SchedulesStay({ count: schedules.length })] : []),
      say.NamespaceStays({ namespace }),
      ...(hasOwnCertificate ? [say.CertificateStays({})] : []),
      ...(heldPods.length > 0 ? [say.ChangeUnfinished({ pods: heldPods.map(keyOf) })] : []),
    ],
  };
}

/**
 * Refuses to uninstall during a rollout or scale-down. A DataPolicy may be delaying it to protect data, and it would
 * continue unchecked without the operator. The other risks leave a database half changed, or its clients on a former leader.
 * @throws OperationError
 */
export function refuseUngated({ risks }: UninstallPlan, state: string): void {
  if (risks.length > 0)
    throw new OperationError(
      [
        `${state}. Without the operator:`,
        ...risks.map(({ message }) => `  ${message}`),
        'That can lose data. Finish or undo it first, or pass --accept-risks',
      ].join('\n'),
    );
}
