import type { KubeObject } from '../../../schema/object.ts';
import {
  conditions,
  count,
  created,
  type Family,
  generation,
  labelled,
  type MeasuredKind,
  NOTHING,
  one,
  owner,
  type Samples,
  seconds,
  truth,
} from './family.ts';

const observed: Family = [
  'status_observed_generation',
  'Generation last observed by the controller.',
  ({ status }) => one(status?.observedGeneration),
];
/** Builds a metric from a count in the object's status. An unset count is reported as 0. */
const counted = (name: string, help: string, field: string): Family => [
  name,
  help,
  ({ status }) => count(status?.[field]),
];
const revision = (name: string | undefined): Samples => (name === undefined ? NOTHING : labelled({ revision: name }));

const STATEFUL_SETS: MeasuredKind = {
  group: 'apps',
  plural: 'statefulsets',
  prefix: 'kube_statefulset_',
  label: 'statefulset',
  families: [
    created,
    ['replicas', 'Desired number of pods.', ({ spec }) => one(spec.replicas)],
    ['ordinals_start', 'First ordinal.', ({ spec }) => one(spec.ordinals?.start)],
    generation,
    observed,
    counted('status_replicas', 'Current number of pods.', 'replicas'),
    counted('status_replicas_current', 'Pods at the current revision.', 'currentReplicas'),
    counted('status_replicas_ready', 'Pods that are ready.', 'readyReplicas'),
    counted('status_replicas_available', 'Pods that are available.', 'availableReplicas'),
    counted('status_replicas_updated', 'Pods at the update revision.', 'updatedReplicas'),
    ['status_current_revision', 'The current revision.', ({ status }) => revision(status?.currentRevision)],
    ['status_update_revision', 'The update revision.', ({ status }) => revision(status?.updateRevision)],
    [
      'persistentvolumeclaim_retention_policy',
      'PersistentVolumeClaim retention policy.',
      ({ spec }) => {
        const { whenDeleted = 'Retain', whenScaled = 'Retain' } = spec.persistentVolumeClaimRetentionPolicy ?? {};
        return labelled({ when_deleted: whenDeleted, when_scaled: whenScaled });
      },
    ],
  ],
};

/**
 * Builds the sample for `maxSurge` or `maxUnavailable`. A percentage is converted to a number of pods, based on
 * `spec.replicas` and rounded up.
 */
const scaled = (value: number | string | undefined, { spec }: KubeObject): Samples => {
  if (value === undefined) return NOTHING;
  if (typeof value === 'number') return one(value);
  return one(Math.ceil((Number.parseInt(value, 10) / 100) * (spec.replicas ?? 1)));
};

const DEPLOYMENTS: MeasuredKind = {
  group: 'apps',
  plural: 'deployments',
  prefix: 'kube_deployment_',
  label: 'deployment',
  families: [
    created,
    ['spec_replicas', 'Desired number of pods.', ({ spec }) => one(spec.replicas)],
    ['spec_paused', 'Whether the Deployment is paused.', ({ spec }) => truth(spec.paused)],
    [
      'spec_strategy_rollingupdate_max_unavailable',
      'Maximum number of unavailable pods during a rollout.',
      (object) => scaled(object.spec.strategy?.rollingUpdate?.maxUnavailable, object),
    ],
    [
      'spec_strategy_rollingupdate_max_surge',
      'Maximum number of surge pods during a rollout.',
      (object) => scaled(object.spec.strategy?.rollingUpdate?.maxSurge, object),
    ],
    generation,
    observed,
    counted('status_replicas', 'Current number of pods.', 'replicas'),
    counted('status_replicas_ready', 'Pods that are ready.', 'readyReplicas'),
    counted('status_replicas_available', 'Pods that are available.', 'availableReplicas'),
    counted('status_replicas_unavailable', 'Pods that are missing or not available.', 'unavailableReplicas'),
    counted('status_replicas_updated', 'Pods of the newest template.', 'updatedReplicas'),
    ['status_condition', 'Status conditions.', conditions],
  ],
};

const replicaCounts: readonly Family[] = [
  created,
  ['spec_replicas', 'Desired number of pods.', ({ spec }) => one(spec.replicas)],
  generation,
  observed,
  counted('status_replicas', 'Current number of pods.', 'replicas'),
  counted('status_fully_labeled_replicas', 'Pods with all labels of the template.', 'fullyLabeledReplicas'),
  counted('status_ready_replicas', 'Pods that are ready.', 'readyReplicas'),
  owner,
];

const DAEMON_SETS: MeasuredKind = {
  group: 'apps',
  plural: 'daemonsets',
  prefix: 'kube_daemonset_',
  label: 'daemonset',
  families: [
    created,
    generation,
    observed,
    counted('status_desired_number_scheduled', 'Nodes that should have a pod.', 'desiredNumberScheduled'),
    counted('status_current_number_scheduled', 'Nodes that should have a pod and have one.', 'currentNumberScheduled'),
    counted('status_number_misscheduled', 'Nodes that have a pod and should not.', 'numberMisscheduled'),
    counted('status_number_ready', 'Pods that are ready.', 'numberReady'),
    counted('status_number_available', 'Pods that are available.', 'numberAvailable'),
    counted('status_number_unavailable', 'Nodes without an available pod.', 'numberUnavailable'),
    counted('status_updated_number_scheduled', 'Nodes with a pod of the newest template.', 'updatedNumberScheduled'),
  ],
};

const finished =
  (type: string): Family[2] =>
  ({ status }) =>
    ((status?.conditions ?? []) as readonly { type: string; status: string }[])
      .filter((condition) => condition.type === type)
      .flatMap((condition) =>
        ['true', 'false', 'unknown'].map((is): Samples[number] => [
          { condition: is },
          condition.status.toLowerCase() === is ? 1 : 0,
        ]),
      );

const JOBS: MeasuredKind = {
  group: 'batch',
  plural: 'jobs',
  prefix: 'kube_job_',
  label: 'job_name',
  families: [
    ['info', 'Information about the Job; always 1.', () => labelled({})],
    created,
    owner,
    ['spec_parallelism', 'Maximum number of pods running in parallel.', ({ spec }) => one(spec.parallelism)],
    ['spec_completions', 'Pods that have to succeed.', ({ spec }) => one(spec.completions)],
    [
      'spec_active_deadline_seconds',
      'Active deadline of the Job in seconds.',
      ({ spec }) => one(spec.activeDeadlineSeconds),
    ],
    counted('status_active', 'Active pods.', 'active'),
    counted('status_succeeded', 'Pods that succeeded.', 'succeeded'),
    [
      'status_failed',
      'Failed pods, labeled with the failure reason of the Job, if any.',
      ({ status }) => {
        const failed = ((status?.conditions ?? []) as readonly { type: string; reason?: string }[]).find(
          ({ type }) => type === 'Failed',
        );
        return [[{ reason: failed?.reason ?? '' }, status?.failed ?? 0]];
      },
    ],
    [
      'status_start_time',
      'Start time of the Job, in seconds since the epoch.',
      ({ status }) => seconds(status?.startTime),
    ],
    [
      'status_completion_time',
      'Completion time of the Job, in seconds since the epoch.',
      ({ status }) => seconds(status?.completionTime),
    ],
    ['complete', 'Whether the Job is complete.', finished('Complete')],
    ['failed', 'Whether the Job has failed.', finished('Failed')],
  ],
};

const CRON_JOBS: MeasuredKind = {
  group: 'batch',
  plural: 'cronjobs',
  prefix: 'kube_cronjob_',
  label: 'cronjob',
  families: [
    [
      'info',
      'Schedule of the CronJob.',
      ({ spec }) =>
        labelled({
          schedule: spec.schedule,
          concurrency_policy: spec.concurrencyPolicy,
          timezone: spec.timeZone ?? 'local',
        }),
    ],
    created,
    ['status_active', 'Active Jobs.', ({ status }) => count(status?.active?.length)],
    [
      'status_last_schedule_time',
      'When a Job was last scheduled, in seconds since the epoch.',
      ({ status }) => seconds(status?.lastScheduleTime),
    ],
    [
      'status_last_successful_time',
      'When a Job last succeeded, in seconds since the epoch.',
      ({ status }) => seconds(status?.lastSuccessfulTime),
    ],
    ['spec_suspend', 'Whether the CronJob is suspended.', ({ spec }) => truth(spec.suspend)],
    [
      'spec_starting_deadline_seconds',
      'Deadline in seconds for starting a missed Job.',
      ({ spec }) => one(spec.startingDeadlineSeconds),
    ],
    ['spec_successful_job_history_limit', 'Successful jobs kept.', ({ spec }) => one(spec.successfulJobsHistoryLimit)],
    ['spec_failed_job_history_limit', 'Failed jobs kept.', ({ spec }) => one(spec.failedJobsHistoryLimit)],
  ],
};

const AUTOSCALERS: MeasuredKind = {
  group: 'autoscaling',
  plural: 'horizontalpodautoscalers',
  prefix: 'kube_horizontalpodautoscaler_',
  label: 'horizontalpodautoscaler',
  families: [
    [
      'info',
      'Scale target of the autoscaler.',
      ({ spec: { scaleTargetRef = {} } }) =>
        labelled({
          scaletargetref_api_version: scaleTargetRef.apiVersion,
          scaletargetref_kind: scaleTargetRef.kind,
          scaletargetref_name: scaleTargetRef.name,
        }),
    ],
    created,
    generation,
    ['spec_min_replicas', 'Minimum number of replicas.', ({ spec }) => one(spec.minReplicas)],
    ['spec_max_replicas', 'Maximum number of replicas.', ({ spec }) => one(spec.maxReplicas)],
    counted('status_current_replicas', 'Current number of pods.', 'currentReplicas'),
    counted('status_desired_replicas', 'Desired number of replicas.', 'desiredReplicas'),
    ['status_condition', 'Status conditions.', conditions],
  ],
};

export const WORKLOADS: readonly MeasuredKind[] = [
  STATEFUL_SETS,
  DEPLOYMENTS,
  { group: 'apps', plural: 'replicasets', prefix: 'kube_replicaset_', label: 'replicaset', families: replicaCounts },
  {
    group: '',
    plural: 'replicationcontrollers',
    prefix: 'kube_replicationcontroller_',
    label: 'replicationcontroller',
    families: replicaCounts,
  },
  DAEMON_SETS,
  JOBS,
  CRON_JOBS,
  AUTOSCALERS,
];
