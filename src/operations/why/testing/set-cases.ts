import {
  ago,
  changed,
  claim,
  container,
  creating,
  event,
  healthy,
  NEW,
  OLD,
  over,
  pod,
  revision,
  set,
  silent,
  unready,
  world,
} from '../../base/testing/objects.ts';
import { at, type Case } from './cases.ts';

const DAY = 86_400;
const web = at('sts/web');
const labels = { 'app.kubernetes.io/instance': 'r', 'app.kubernetes.io/name': 'postgresql' };
const swapped = changed(healthy(), {
  statefulSets: [set({ metadata: { labels } })],
  claims: [claim(0, { metadata: { name: 'data-r-postgresql-0', labels, creationTimestamp: ago(400 * DAY) } })],
});
const probed = {
  spec: {
    containers: [
      {
        name: 'db',
        image: 'postgres:17',
        resources: {},
        readinessProbe: { httpGet: { path: '/ready', port: 8080 }, periodSeconds: 10 },
      },
    ],
  },
};
const of = (revisionName: string) => ({
  metadata: { labels: { app: 'web', 'controller-revision-hash': revisionName } },
});
const merge = (...parts: readonly object[]): object => Object.assign({}, ...parts);
const answers503 = event('Pod', 'web-2', 'Unhealthy', 'Readiness probe failed: HTTP probe failed with statuscode: 503');
const revisions = [revision(OLD, 1, 10 * DAY), revision(NEW, 2, 900)];
const rolling = { status: { updateRevision: NEW, currentRevision: OLD, updatedReplicas: 1 } };
const failedCreate = (error: string) =>
  event('StatefulSet', 'web', 'FailedCreate', `create Pod web-2 in StatefulSet web failed error: ${error}`);
const crashes = (ordinal: number) =>
  pod(
    ordinal,
    unready(600, {
      restartCount: 5,
      state: { waiting: { reason: 'CrashLoopBackOff' } },
      lastState: { terminated: { exitCode: 1, reason: 'Error', startedAt: ago(62), finishedAt: ago(60) } },
    }),
  );

export const SET_CASES: readonly Case[] = [
  {
    name: 'a failing readiness probe blocks the creation of the next members',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { replicas: 5 } })],
      pods: [pod(2, merge(probed, unready(240)))],
      events: [answers503],
    }),
    path: ['blocked-at-ordinal', 'readiness-fails'],
    state: 'blocked',
    reason: 'ReadinessProbeFails',
    says: 'the readiness probe of db (GET :8080/ready) has been failing for 4m: HTTP probe failed with statuscode: 503',
    ways: [['kubectl -n shop logs web-2 -c db --tail=50', 'keeps data']],
  },
  {
    name: 'a rollout whose new revision never gets ready',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set(rolling)],
      pods: [pod(2, over(of(NEW), unready(600), { metadata: { creationTimestamp: ago(600) } }))],
      revisions,
    }),
    path: ['stuck-rollout', 'not-ready'],
    state: 'blocked',
    reason: 'ContainersNotReady',
    says: 'container db has started but not been ready for 10m',
    ways: [],
  },
  {
    name: 'the same, as reported for the StatefulSet',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set(rolling)],
      pods: [pod(2, over(of(NEW), unready(600), { metadata: { creationTimestamp: ago(600) } }))],
      revisions,
    }),
    path: ['stuck-rollout'],
    state: 'blocked',
    reason: 'RolloutStuck',
    says: 'the rollout to revision 2 (web-new) is stuck: web-2 was updated and has not been Ready for 10m; web-0 and web-1 are waiting to be updated',
    ways: [
      [
        'kubectl -n shop rollout undo sts/web --to-revision=1',
        'risk: the old version may be unable to read data that the new version has written',
      ],
      ['kubectl -n shop annotate sts web perdure.dev/stuck-rollout=replace-never-ready', 'keeps data'],
    ],
  },
  {
    name: 'the undone rollout whose broken pod is never replaced (kubernetes#67250)',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ status: { updateRevision: OLD, currentRevision: OLD } })],
      pods: [pod(2, over(of(NEW), unready(900), { metadata: { creationTimestamp: ago(900) } }))],
      revisions: [revision(OLD, 3, 10 * DAY), revision(NEW, 2, 900)],
    }),
    path: ['stuck-rollout-trap'],
    state: 'blocked',
    reason: 'OutdatedPodBlocksRollout',
    says: 'the rollout was undone, but web-2 is still at revision 2 (web-new) and has not been Ready for 15m, so it is never updated to revision 3 (web-old)',
    ways: [
      ['kubectl -n shop delete pod web-2', 'keeps data'],
      ['perdure.dev/stuck-rollout=replace-never-ready', 'keeps data'],
    ],
  },
  {
    name: 'a rollout of a Parallel set waits at its new pod',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { podManagementPolicy: 'Parallel' }, ...rolling })],
      pods: [pod(2, merge(of(NEW), unready(300)))],
      revisions,
    }),
    path: ['rollout-waits'],
    state: 'blocked',
    reason: 'RolloutWaiting',
    says: 'the rollout to revision 2 (web-new) is waiting for web-2 to become available; 2 pods left to update',
    ways: [
      ['rollout undo sts/web', 'risk: the old version may be unable to read data that the new version has written'],
    ],
  },
  {
    name: 'members of a Parallel set that are not ready',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { podManagementPolicy: 'Parallel' } })],
      pods: [pod(0, unready(300)), pod(2, unready(300))],
    }),
    path: ['unready-pods', 'not-ready'],
    state: 'blocked',
    reason: 'ContainersNotReady',
    says: 'container db has started but not been ready for 5m',
  },
  {
    name: 'a scale-down waits for a terminating pod',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { replicas: 2 } })],
      pods: [pod(2, { metadata: { deletionTimestamp: ago(-20), deletionGracePeriodSeconds: 30 } })],
    }),
    path: ['condemned-wait', 'pod-terminating'],
    state: 'waiting',
    reason: 'PodTerminating',
    says: 'the pod was deleted 10s ago and is shutting down; it will be killed in 20s at the latest',
  },
  {
    name: 'a scale-down stops at two unhealthy pods',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { replicas: 1 } })],
      pods: [pod(1, unready(300)), pod(2, unready(300))],
    }),
    path: ['condemned-wait'],
    state: 'blocked',
    reason: 'ScaleDownBlocked',
    says: 'the scale-down is stuck at web-2 because web-2 and web-1 are unhealthy',
    ways: [['kubectl -n shop delete pod web-2', 'keeps data']],
  },
  {
    name: 'a partition stops the rollout on purpose',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { updateStrategy: { rollingUpdate: { partition: 2 } } }, ...rolling })],
      pods: [pod(2, of(NEW))],
      revisions,
    }),
    path: ['partition-holds'],
    state: 'fine',
    reason: 'HeldByPartition',
    says: 'partition 2 excludes web-0 and web-1 from the rollout to revision 2 (web-new)',
    ways: [['"partition":0', 'risk: each of these pods restarts once; volumes are kept']],
  },
  {
    name: 'OnDelete leaves pods of the earlier revision',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { updateStrategy: { type: 'OnDelete' } }, ...rolling })],
      pods: [pod(2, of(NEW))],
      revisions,
    }),
    path: ['on-delete-outdated'],
    state: 'fine',
    reason: 'OutdatedWithOnDelete',
    says: 'web-0 and web-1 are not at revision 2 (web-new) and will not be updated automatically',
    ways: [['delete pod web-1', 'keeps data']],
  },
  {
    name: 'a Job is at work on it',
    subject: web,
    world: changed(healthy(), { events: [event('StatefulSet', 'web', 'RunningInCluster', 'perdure move is running')] }),
    path: ['running-job'],
    state: 'warned',
    reason: 'JobRunning',
    says: 'perdure move is running',
    ways: [],
  },
  {
    name: 'a deleted set waits for its pods',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ metadata: { deletionTimestamp: ago(10), finalizers: ['foregroundDeletion'] } })],
      pods: [0, 1, 2].map((ordinal) =>
        pod(ordinal, { metadata: { deletionTimestamp: ago(-20), deletionGracePeriodSeconds: 30 } }),
      ),
    }),
    path: ['set-terminating', 'pod-terminating'],
    state: 'waiting',
    reason: 'PodTerminating',
    says: 'the pod was deleted 10s ago and is shutting down; it will be killed in 20s at the latest',
  },
  {
    name: 'a deleted set is held by a finalizer',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ metadata: { deletionTimestamp: ago(600), finalizers: ['example.com/backup'] } })],
    }),
    path: ['set-terminating'],
    state: 'blocked',
    reason: 'HeldByFinalizers',
    says: 'StatefulSet web was deleted 10m ago and is held by finalizer example.com/backup',
    ways: [
      ['"finalizers":null', 'risk: the cleanup that a finalizer guards, such as a switchover or a backup, is skipped'],
    ],
  },
  {
    name: 'an unrelated pod has the name of a member',
    subject: web,
    world: changed(healthy(), { pods: [pod(2, { metadata: { ownerReferences: [], labels: { app: 'other' } } })] }),
    path: ['squatted-name'],
    state: 'blocked',
    reason: 'PodNameTakenByBarePod',
    says: 'pod web-2 already exists, has no controller and cannot be adopted',
    ways: [['kubectl -n shop delete pod web-2', 'keeps data']],
  },
  {
    name: 'a quota is exceeded',
    subject: web,
    world: changed(
      healthy(),
      {
        events: [
          failedCreate(
            'pods "web-2" is forbidden: exceeded quota: small, requested: pods=1, used: pods=2, limited: pods=2',
          ),
        ],
      },
      ['web-2'],
    ),
    path: ['quota-exceeded'],
    state: 'blocked',
    reason: 'QuotaExceeded',
    says: 'pod web-2 cannot be created: ResourceQuota small is exceeded (pods: 1 requested, 2 of 2 used)',
    ways: [['describe quota small', 'keeps data']],
  },
  {
    name: 'the service account does not exist',
    subject: web,
    world: changed(
      healthy(),
      {
        events: [
          failedCreate(
            'pods "web-2" is forbidden: error looking up service account shop/dba: serviceaccount "dba" not found',
          ),
        ],
      },
      ['web-2'],
    ),
    path: ['service-account-missing'],
    state: 'blocked',
    reason: 'ServiceAccountNotFound',
    says: 'pod web-2 cannot be created: ServiceAccount dba does not exist in namespace shop',
    ways: [['create serviceaccount dba', 'keeps data']],
  },
  {
    name: 'the priority class does not exist',
    subject: web,
    world: changed(
      healthy(),
      { statefulSets: [set({ spec: { template: { spec: { priorityClassName: 'gold' } } } })] },
      ['web-2'],
    ),
    path: ['priority-class-missing'],
    state: 'blocked',
    reason: 'PriorityClassNotFound',
    says: 'pod web-2 cannot be created: PriorityClass gold does not exist (the cluster has only the built-in classes)',
    ways: [['create priorityclass gold', 'keeps data']],
  },
  {
    name: 'pods are refused by Pod Security',
    subject: web,
    world: changed(
      healthy(),
      {
        events: [
          failedCreate(
            'pods "web-2" is forbidden: violates PodSecurity "restricted:latest": runAsNonRoot != true (pod or container "db" must set securityContext.runAsNonRoot=true)',
          ),
        ],
      },
      ['web-2'],
    ),
    path: ['creation-refused'],
    state: 'blocked',
    reason: 'PodSecurityViolation',
    says: 'pod web-2 cannot be created: the template violates Pod Security level restricted:latest of namespace shop: runAsNonRoot != true (pod or container "db" must set securityContext.runAsNonRoot=true)',
  },
  {
    name: 'the claim of the next pod is being deleted',
    subject: web,
    world: changed(healthy(), { claims: [claim(2, { metadata: { deletionTimestamp: ago(30), finalizers: [] } })] }, [
      'web-2',
    ]),
    path: ['claim-blocks-creation', 'claim-terminating'],
    state: 'waiting',
    reason: 'ClaimTerminating',
    says: 'the claim was deleted 30s ago and is about to be removed; its volume pv-2 will be deleted with it',
  },
  {
    name: 'whenScaled Delete: the claim still belongs to the earlier pod',
    subject: web,
    world: changed(
      healthy(),
      {
        statefulSets: [set({ spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } } })],
        claims: [
          claim(2, {
            metadata: {
              ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'web-2', uid: 'gone', controller: true }],
            },
          }),
        ],
      },
      ['web-2'],
    ),
    path: ['claim-blocks-creation'],
    state: 'waiting',
    reason: 'MemberClaimStale',
    says: 'claim data-web-2 is owned by the deleted pod web-2 and is about to be garbage collected; the new pod will get an empty claim',
    ways: [
      ['/metadata/ownerReferences', 'keeps data'],
      ['delete pvc data-web-2', 'loses data of pvc data-web-2'],
    ],
  },
  {
    name: 'no controller processes the StatefulSet',
    subject: web,
    world: changed(healthy(), { statefulSets: [set({ metadata: { generation: 2 } })] }, ['web-2']),
    path: ['missing-pod'],
    state: 'blocked',
    reason: 'GenerationNotObserved',
    says: 'pod web-2 does not exist, and the controller has not processed the latest change (generation 2, observedGeneration 1)',
  },
  {
    name: 'followers of a Parallel set crash because there is no leader yet',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { podManagementPolicy: 'Parallel' } })],
      pods: [crashes(1), crashes(2)],
    }),
    path: ['parallel-crash-loop', 'crash-loop'],
    state: 'blocked',
    reason: 'ContainerCrashes',
    says: 'container db crashes (exit code 1); 5 restarts in 24h, now in CrashLoopBackOff',
    ways: [['perdure recreate -f set.yaml -n shop', 'keeps data']],
  },
  {
    name: 'a member on a dead node, Terminating until that is confirmed',
    subject: web,
    world: changed(healthy(), {
      nodes: [silent('n1', 600)],
      pods: [
        pod(1, merge(unready(600), { metadata: { deletionTimestamp: ago(300), deletionGracePeriodSeconds: 30 } })),
      ],
    }),
    path: ['blocked-at-ordinal', 'node-lost', 'node-not-ready'],
    state: 'blocked',
    reason: 'NodeUnreachable',
    says: 'the node has been unreachable for 10m (Ready is Unknown)',
    ways: [],
  },
  {
    name: 'a StatefulSet with no replicas and no other objects',
    subject: web,
    world: world({
      statefulSets: [
        set({
          spec: { replicas: 0, serviceName: '' },
          status: { replicas: 0, availableReplicas: 0, updatedReplicas: 0 },
        }),
      ],
    }),
    path: [],
    state: 'fine',
    says: '',
  },
  {
    name: 'a rollout to an image that cannot be pulled is stuck at once, and its fixes replace the deeper ones',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set(rolling)],
      pods: [pod(2, merge(of(NEW), creating(10, { reason: 'ErrImagePull', message: 'manifest unknown' })))],
      revisions,
    }),
    path: ['stuck-rollout', 'image-pull'],
    state: 'blocked',
    reason: 'ImagePullFailed',
    says: 'container db cannot pull image postgres:17 (ErrImagePull): manifest unknown',
    ways: [['delete pod web-2', 'keeps data']],
    never: 'set image',
  },
  {
    name: 'the undone rollout of a set that replaces what was never ready',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ metadata: { annotations: { 'perdure.dev/stuck-rollout': 'replace-never-ready' } } })],
      pods: [pod(2, over(of(NEW), unready(900), { metadata: { creationTimestamp: ago(900) } }))],
      revisions,
    }),
    path: ['stuck-rollout-trap'],
    state: 'waiting',
    reason: 'ReplacingNeverReadyPod',
    says: 'the rollout was undone; web-2 is still at revision 2 (web-new), has never been Ready, and is about to be replaced',
  },
  {
    name: 'reserved ordinals are neither missing nor in range',
    subject: web,
    world: changed(
      healthy(),
      {
        statefulSets: [set({ metadata: { annotations: { 'perdure.dev/reserved-ordinals': '1' } } })],
        pods: [pod(3)],
        claims: [claim(3)],
      },
      ['web-1'],
    ),
    path: ['orphaned-claims'],
    state: 'fine',
    reason: 'OrphanedClaims',
    says: '1 claim is left over from a scale-down: data-web-1 (10Gi, 10d old)',
  },
  {
    name: 'a partition raised above an updated member',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [
        set({
          spec: { updateStrategy: { rollingUpdate: { partition: 3 } } },
          status: { updateRevision: NEW, updatedReplicas: 1 },
        }),
      ],
      pods: [pod(2, { metadata: { labels: { 'controller-revision-hash': NEW } } })],
      revisions: [revision(NEW, 2, 600)],
    }),
    path: ['partition-ahead'],
    state: 'fine',
    reason: 'UpdatedBelowPartition',
    says: 'web-2 is below partition 3 but already at revision 2 (web-new)',
    ways: [['delete pod web-2', 'risk: the old version may be unable to read data that the new version has written']],
  },
  {
    name: 'a partition without effect, because the StatefulSet was scaled to 0',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { updateStrategy: { rollingUpdate: { partition: 2 } } } })],
      revisions: [
        over(revision('web-older', 0, 9000), { metadata: { ownerReferences: pod(0).metadata.ownerReferences } }),
      ],
    }),
    path: ['partition-void'],
    state: 'fine',
    reason: 'PartitionHasNoEffect',
    says: 'partition 2 has no effect: web-0 and web-1 are already at revision 1 (web-old)',
    ways: [['rollout undo sts/web', 'keeps data']],
  },
  {
    name: 'a floating image tag',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [
        set({
          spec: {
            template: {
              spec: {
                containers: [
                  container({ image: 'registry.example.com:5000/db:latest', readinessProbe: { exec: {} } }),
                  container({ name: 'log', image: 'fluentd' }),
                  container({ name: 'a', image: 'registry.example.com:5000/db:1' }),
                  container({ name: 'b', image: `db@sha256:${'0'.repeat(64)}` }),
                ],
              },
            },
          },
        }),
      ],
    }),
    path: ['floating-image'],
    state: 'fine',
    reason: 'FloatingImage',
    says: 'registry.example.com:5000/db:latest and fluentd are floating tags: a restarted member may run a different version on its existing data',
    ways: [['set image sts/web db=registry.example.com:5000/db:VERSION', 'keeps data']],
  },
  {
    name: 'an image from an archive',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [
        set({
          spec: { template: { spec: { containers: [container({ image: 'bitnamilegacy/postgresql:17.6.0' })] } } },
        }),
      ],
    }),
    path: ['frozen-image'],
    state: 'fine',
    reason: 'FrozenImage',
    says: 'bitnamilegacy/postgresql:17.6.0 gets no more security fixes, and may be withdrawn',
  },
  {
    name: 'a later database beside the claim of a swapped subchart',
    subject: web,
    world: swapped,
    path: ['data-left-behind'],
    state: 'fine',
    reason: 'DataLeftBehind',
    says: 'claim data-r-postgresql-0 has the data of an earlier database of its release, and no workload uses it. Unless that data was copied, web runs without it',
  },
  {
    name: 'the claim of a swapped subchart',
    subject: at('pvc/data-r-postgresql-0'),
    world: swapped,
    path: ['data-left-behind'],
    state: 'fine',
    reason: 'DataLeftBehind',
    says: 'claim data-r-postgresql-0 has the data of an earlier database of its release, and no workload uses it. It may be the only copy',
    never: 'delete pvc',
  },
  {
    name: 'no readiness probe',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { template: { spec: { containers: [container()] } } } })],
    }),
    path: ['no-readiness'],
    state: 'fine',
    reason: 'NoReadinessProbe',
    says: 'no container has a readiness probe, so a rollout restarts the next member while the previous one is still recovering',
  },
  {
    name: 'no disruption budget',
    subject: web,
    world: { ...healthy(), budgets: [] },
    path: ['no-budget'],
    state: 'fine',
    reason: 'NoDisruptionBudget',
    says: 'no PodDisruptionBudget selects the pods, so node drains can evict several members at once',
    ways: [['create pdb web --selector=app=web --max-unavailable=1', 'keeps data']],
  },
  {
    name: 'a webhook whose server is gone',
    subject: web,
    world: changed(
      healthy(),
      {
        events: [
          event(
            'StatefulSet',
            'web',
            'FailedCreate',
            'create Pod web-2 in StatefulSet web failed error: Internal error occurred: failed calling webhook "check.example.com": failed to call webhook: service "check" not found',
          ),
        ],
        validating: [
          {
            apiVersion: 'admissionregistration.k8s.io/v1',
            kind: 'ValidatingWebhookConfiguration',
            metadata: { name: 'check' },
            webhooks: [
              {
                name: 'check.example.com',
                admissionReviewVersions: ['v1'],
                sideEffects: 'None',
                clientConfig: { service: { name: 'check', namespace: 'ops' } },
              },
            ],
          },
        ],
      },
      ['web-2'],
    ),
    path: ['creation-refused'],
    state: 'blocked',
    reason: 'WebhookUnreachable',
    says: 'pod web-2 cannot be created: the call to admission webhook check.example.com fails: failed to call webhook: service "check" not found',
    ways: [
      [
        'delete validatingwebhookconfiguration check',
        'risk: new objects are no longer validated or mutated by this webhook',
      ],
    ],
  },
];
