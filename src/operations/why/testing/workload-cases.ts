import type { Objects, Observed, Pod } from '../../base/observed.ts';
import {
  ago,
  changed,
  claim,
  container,
  creating,
  event,
  healthy,
  node,
  over,
  pod,
  unready,
  world,
} from '../../base/testing/objects.ts';
import { at, type Case } from './cases.ts';

const ownedBy = (kind: string, name: string) => ({
  ownerReferences: [{ apiVersion: 'v1', kind, name, uid: `${name}-uid`, controller: true }],
});

const object = <T>(kind: string, name: string, ...parts: readonly object[]): T =>
  over(
    {
      apiVersion: 'v1',
      kind,
      metadata: { name, namespace: 'shop', uid: `${name}-uid`, generation: 1, creationTimestamp: ago(3600) },
      spec: { template: { spec: { containers: [container()] } }, updateStrategy: { type: 'RollingUpdate' } },
      status: { observedGeneration: 1 },
    },
    ...parts,
  );

const podOf = (kind: string, owner: string, ...parts: readonly object[]): Pod =>
  over(pod(0), { metadata: { name: `${owner}-x7k2p`, uid: `${owner}-pod`, ...ownedBy(kind, owner) } }, ...parts);

const cluster = (...parts: readonly Partial<Objects>[]): Observed =>
  world({ nodes: [node('n0'), node('n1')] }, ...parts);

const AVAILABLE = { replicas: 1, readyReplicas: 1, availableReplicas: 1, updatedReplicas: 1 };
const replicaSet = (name: string, part: object = {}) =>
  object<Objects['replicaSets'][number]>('ReplicaSet', name, { metadata: ownedBy('Deployment', 'api') }, part);
const deployment = (part: object, ...rest: readonly Partial<Objects>[]): Observed =>
  cluster({ deployments: [object('Deployment', 'api', part)] }, ...rest);
const running = (part: object = {}): Partial<Objects> => ({
  replicaSets: [replicaSet('api-1')],
  pods: [podOf('ReplicaSet', 'api-1', part)],
});

const FAILED_POD = {
  status: {
    phase: 'Failed',
    conditions: [],
    containerStatuses: [{ name: 'db', restartCount: 0, state: { terminated: { exitCode: 2 } } }],
  },
};
const JOB_FAILED = {
  status: {
    failed: 1,
    conditions: [
      {
        type: 'Failed',
        status: 'True',
        reason: 'BackoffLimitExceeded',
        message: 'Job has reached the specified backoff limit',
      },
    ],
  },
};
const job = (part: object, ...pods: readonly object[]): Partial<Objects> => ({
  jobs: [object('Job', 'load', { spec: { backoffLimit: 6 } }, part)],
  pods: pods.map((each) => podOf('Job', 'load', { spec: { restartPolicy: 'Never' } }, each)),
});
const cronJob = (part: object = {}): Partial<Objects> => ({
  cronJobs: [object('CronJob', 'nightly', { spec: { schedule: '0 3 * * *' } }, part)],
});
const OF_CRON_JOB = { metadata: ownedBy('CronJob', 'nightly') };

const namespace = (part: object = {}): Partial<Objects> => ({
  namespaces: [over({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } }, part)],
});
const TERMINATING = { metadata: { deletionTimestamp: ago(600) } };

const rejections = ['aaaaa', 'bbbbb', 'ccccc'].map((suffix) =>
  event('Pod', `api-1-${suffix}`, 'OutOfmemory', 'Node didn’t have enough resource: memory', {
    involvedObject: { uid: suffix },
  }),
);

/** Workloads other than StatefulSets, and namespaces. */
export const WORKLOAD_CASES: readonly Case[] = [
  {
    name: 'a healthy Deployment',
    subject: at('deploy/api'),
    world: deployment({ status: AVAILABLE }, running()),
    path: [],
    state: 'fine',
    says: '',
  },
  {
    name: 'a Deployment whose image cannot be pulled',
    subject: at('deploy/api'),
    world: deployment({}, running(creating(90, { reason: 'ErrImagePull', message: 'manifest unknown' }))),
    path: ['workload-pods', 'image-pull'],
    state: 'blocked',
    reason: 'ImagePullFailed',
    says: 'container db cannot pull image postgres:17 (ErrImagePull): manifest unknown',
    ways: [['set image deploy/api db=IMAGE', 'keeps data']],
  },
  {
    name: 'a rolling update waits for the volume of the pod it replaces',
    subject: at('deploy/api'),
    world: deployment({}, running(), {
      replicaSets: [replicaSet('api-2')],
      pods: [podOf('ReplicaSet', 'api-2', creating(90), { spec: { nodeName: 'n1' } })],
      claims: [claim(0)],
      events: [
        event(
          'Pod',
          'api-2-x7k2p',
          'FailedAttachVolume',
          'Multi-Attach error for volume "pv-0" Volume is already used',
        ),
      ],
    }),
    path: ['workload-pods', 'volume-attach'],
    state: 'blocked',
    reason: 'VolumeInUseByPod',
    says: 'Multi-Attach error: volume pv-0 (claim data-web-0) is in use by pod api-1-x7k2p on node n0',
    ways: [['"type":"Recreate"', 'risk: the service is down during each rollout; the volume is kept']],
  },
  {
    name: 'a quota rejects the pods of a Deployment',
    subject: at('deploy/api'),
    world: deployment(
      {},
      {
        replicaSets: [
          replicaSet('api-1', {
            status: {
              conditions: [
                {
                  type: 'ReplicaFailure',
                  status: 'True',
                  message: 'exceeded quota: small, requested: pods=1, used: pods=2, limited: pods=2',
                },
              ],
            },
          }),
        ],
      },
    ),
    path: ['workload-creation-refused'],
    state: 'blocked',
    reason: 'QuotaExceeded',
    says: 'pods cannot be created: ResourceQuota small is exceeded (pods: 1 requested, 2 of 2 used)',
  },
  {
    name: 'a paused Deployment with outdated pods',
    subject: at('deploy/api'),
    world: deployment({ spec: { paused: true }, status: { ...AVAILABLE, updatedReplicas: 0 } }, running()),
    path: ['deployment-rollout'],
    state: 'blocked',
    reason: 'DeploymentPaused',
    says: 'the Deployment is paused, with 0 of 1 pod updated',
  },
  {
    name: 'a deleted Deployment is held by a finalizer',
    subject: at('deploy/api'),
    world: deployment(over(TERMINATING, { metadata: { finalizers: ['example.com/backup'] } })),
    path: ['workload-terminating'],
    state: 'blocked',
    reason: 'HeldByFinalizers',
    says: 'Deployment api was deleted 10m ago and is held by finalizer example.com/backup',
  },
  {
    name: 'nodes reject the pods of a Deployment, and the pods are gone',
    subject: at('deploy/api'),
    world: deployment({}, { replicaSets: [replicaSet('api-1')], events: rejections }),
    path: ['pods-removed'],
    state: 'blocked',
    reason: 'PodRejectedByNode',
    says: 'a pod of deploy/api was rejected by its kubelet (OutOfmemory) 3 times, most recently 20s ago: Node didn’t have enough resource: memory',
  },
  {
    name: 'a Deployment has no pods, and nothing says why',
    subject: at('deploy/api'),
    world: deployment({}),
    path: ['state-differs'],
    state: 'blocked',
    reason: 'DesiredStateNotReached',
    says: 'the desired state has not been reached (replicas: 0, want 1; available: 0, want 1; updated: 0, want 1), and no known cause applies',
  },
  {
    name: 'a Deployment that was just created',
    subject: at('deploy/api'),
    world: deployment({ metadata: { creationTimestamp: ago(1) } }),
    path: ['state-differs'],
    state: 'waiting',
    reason: 'DesiredStateNotReached',
    says: 'the desired state has not been reached (replicas: 0, want 1; available: 0, want 1; updated: 0, want 1), and no known cause applies',
  },
  {
    name: 'a DaemonSet that matches no node',
    subject: at('ds/agent'),
    world: cluster({ daemonSets: [object('DaemonSet', 'agent')] }),
    path: ['daemon-set-placement'],
    state: 'warned',
    reason: 'NoEligibleNodes',
    says: 'the DaemonSet has no pods: no node matches its node selector, affinity and tolerations',
  },
  {
    name: 'a running Job',
    subject: at('job/load'),
    world: cluster(job({ status: { active: 1 } }, {})),
    path: [],
    state: 'fine',
    says: '',
  },
  {
    name: 'a failed Job leads to its pod',
    subject: at('job/load'),
    world: cluster(job(JOB_FAILED, FAILED_POD)),
    path: ['job-state', 'pod-failed'],
    state: 'blocked',
    reason: 'PodFailed',
    says: 'the pod has failed: container db terminated with exit code 2',
    never: 'delete pod',
  },
  {
    name: 'a Job between two attempts',
    subject: at('job/load'),
    world: cluster(job({ status: { failed: 1 } }, FAILED_POD)),
    path: ['job-state'],
    state: 'waiting',
    reason: 'JobRetrying',
    says: 'the Job is retrying after 1 failed pod (backoffLimit 6)',
  },
  {
    name: 'the pod of a completed Job',
    subject: at('pod/load-x7k2p'),
    world: cluster(job({}, { status: { phase: 'Succeeded' } })),
    path: ['pod-failed'],
    state: 'fine',
    reason: 'PodSucceeded',
    says: 'the pod has completed: all containers exited with code 0',
  },
  {
    name: 'the latest Job of a CronJob has failed',
    subject: at('cj/nightly'),
    world: cluster(cronJob(), job(over(JOB_FAILED, OF_CRON_JOB), FAILED_POD)),
    path: ['cron-job-latest-job', 'job-state'],
    state: 'blocked',
    reason: 'JobFailed',
    says: 'the Job has failed (BackoffLimitExceeded): Job has reached the specified backoff limit',
  },
  {
    name: 'the latest Job of a CronJob is running',
    subject: at('cj/nightly'),
    world: cluster(cronJob(), job(OF_CRON_JOB, {})),
    path: [],
    state: 'fine',
    says: '',
  },
  {
    name: 'a suspended CronJob',
    subject: at('cj/nightly'),
    world: cluster(cronJob({ spec: { suspend: true } })),
    path: ['cron-job-suspended'],
    state: 'warned',
    reason: 'Suspended',
    says: 'the CronJob is suspended',
  },
  {
    name: 'a CronJob that cannot create Jobs',
    subject: at('cj/nightly'),
    world: cluster(cronJob(), {
      events: [event('CronJob', 'nightly', 'FailedCreate', 'Error creating job: exceeded quota: jobs')],
    }),
    path: ['cron-job-skips-runs'],
    state: 'blocked',
    reason: 'ScheduledRunSkipped',
    says: 'the controller reported FailedCreate 20s ago and has created no Job since: Error creating job: exceeded quota: jobs',
  },
  {
    name: 'a namespace stands for its unhealthy objects',
    subject: at('ns/shop'),
    world: changed(healthy(), { ...namespace(), pods: [pod(2, unready(600))] }),
    path: ['blocked-at-ordinal', 'not-ready'],
    state: 'blocked',
    reason: 'ContainersNotReady',
    says: 'container db has started but not been ready for 10m',
  },
  {
    name: 'a Terminating namespace leads to the claim that holds it',
    subject: at('ns/shop'),
    world: cluster(namespace(TERMINATING), {
      claims: [claim(0, over(TERMINATING, { metadata: { finalizers: ['example.com/backup'] } }))],
    }),
    path: ['namespace-terminating', 'claim-terminating'],
    state: 'blocked',
    reason: 'ClaimHeldByFinalizers',
    says: 'the claim was deleted 10m ago and is held by finalizer example.com/backup',
  },
  {
    name: 'a Terminating namespace waits for an unavailable API',
    subject: at('ns/shop'),
    world: cluster(
      namespace({
        ...TERMINATING,
        status: {
          conditions: [
            {
              type: 'NamespaceDeletionDiscoveryFailure',
              status: 'True',
              message: 'metrics.k8s.io/v1beta1: stale GroupVersion discovery',
            },
          ],
        },
      }),
    ),
    path: ['namespace-terminating'],
    state: 'blocked',
    reason: 'NamespaceTerminating',
    says: 'the namespace has been Terminating for 10m: metrics.k8s.io/v1beta1: stale GroupVersion discovery',
    ways: [['get apiservices', 'keeps data']],
  },
];
