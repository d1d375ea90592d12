import {
  ago,
  budget,
  changed,
  claim,
  event,
  healthy,
  node,
  pendingClaim,
  pod,
  refused,
  service,
  silent,
  storageClass,
  unready,
  volume,
  zoned,
} from '../../base/testing/objects.ts';
import { at, type Case } from './cases.ts';

const DAY = 86_400;
const it = at('pvc/data-web-2');
const immediate = storageClass({ volumeBindingMode: 'Immediate' });

export const CLAIM_CASES: readonly Case[] = [
  {
    name: 'tied to a zone whose only node is dead',
    subject: it,
    world: changed(healthy(), { nodes: [silent('n2', 600)], classes: [immediate] }),
    path: ['claim-place', 'node-not-ready'],
    state: 'blocked',
    reason: 'NodeUnreachable',
    says: 'the node has been unreachable for 10m (Ready is Unknown)',
    ways: [['label node NODE topology.kubernetes.io/zone=z2', 'keeps data']],
  },
  {
    name: 'tied to a zone without nodes',
    subject: it,
    world: changed(healthy(), {}, ['n2']),
    path: ['claim-place'],
    state: 'blocked',
    reason: 'NoNodeForVolume',
    says: 'volume pv-2 can be used only in zone z2, where no node is schedulable',
  },
  {
    name: 'no class and no default',
    subject: it,
    world: changed(healthy(), { claims: [pendingClaim(2, { spec: { storageClassName: undefined } })] }, ['pv-2']),
    path: ['claim-no-class'],
    state: 'blocked',
    reason: 'NoDefaultStorageClass',
    says: 'the claim has no storageClassName and there is no default StorageClass (the cluster has standard)',
    ways: [['annotate storageclass standard storageclass.kubernetes.io/is-default-class=true', 'keeps data']],
  },
  {
    name: 'its class does not exist',
    subject: it,
    world: changed(healthy(), { claims: [pendingClaim(2, { spec: { storageClassName: 'fast' } })] }, ['pv-2']),
    path: ['claim-class-missing'],
    state: 'blocked',
    reason: 'StorageClassNotFound',
    says: 'StorageClass fast does not exist (the cluster has standard)',
  },
  {
    name: 'waits for a first consumer that does not exist',
    subject: at('pvc/scratch'),
    world: changed(healthy(), { claims: [pendingClaim(2, { metadata: { name: 'scratch' } })] }),
    path: ['claim-waits-for-consumer'],
    state: 'fine',
    reason: 'NoConsumer',
    says: 'no pod uses the claim yet; its volume is provisioned for the first one',
  },
  {
    name: 'waits for its pod to be scheduled',
    subject: it,
    world: changed(
      healthy(),
      { claims: [pendingClaim(2)], pods: [refused(2, '0/3 nodes are available: 3 Insufficient cpu.')] },
      ['pv-2'],
    ),
    path: ['claim-waits-for-consumer', 'unschedulable-resources'],
    state: 'blocked',
    reason: 'InsufficientResources',
    says: 'cannot be scheduled: all 3 nodes have insufficient cpu',
  },
  {
    name: 'the provisioner fails',
    subject: it,
    world: changed(
      healthy(),
      {
        claims: [pendingClaim(2)],
        classes: [immediate],
        events: [
          event(
            'PersistentVolumeClaim',
            'data-web-2',
            'ProvisioningFailed',
            'failed to provision volume with StorageClass "standard": rpc error: code = ResourceExhausted desc = disk quota exceeded',
          ),
        ],
      },
      ['pv-2'],
    ),
    path: ['claim-provisioning'],
    state: 'blocked',
    reason: 'ProvisioningFailed',
    says: 'provisioner disk.example.com cannot create the volume: rpc error: code = ResourceExhausted desc = disk quota exceeded',
  },
  {
    name: 'the class has been created since an event missed it',
    subject: it,
    world: changed(
      healthy(),
      {
        claims: [pendingClaim(2)],
        classes: [immediate],
        events: [
          event(
            'PersistentVolumeClaim',
            'data-web-2',
            'ProvisioningFailed',
            'storageclass.storage.k8s.io "standard" not found',
          ),
        ],
      },
      ['pv-2'],
    ),
    path: ['claim-provisioning'],
    state: 'blocked',
    reason: 'ProvisionerSilent',
    says: 'provisioner disk.example.com has neither created a volume nor reported an error in 10m; it may not be running',
  },
  {
    name: 'the provisioner is silent',
    subject: it,
    world: changed(healthy(), { claims: [pendingClaim(2)], classes: [immediate] }, ['pv-2']),
    path: ['claim-provisioning'],
    state: 'blocked',
    reason: 'ProvisionerSilent',
    says: 'provisioner disk.example.com has neither created a volume nor reported an error in 10m; it may not be running',
  },
  {
    name: 'no static volume matches',
    subject: it,
    world: changed(
      healthy(),
      {
        claims: [pendingClaim(2)],
        classes: [storageClass({ provisioner: 'kubernetes.io/no-provisioner', volumeBindingMode: 'Immediate' })],
        volumes: [
          volume(7, { spec: { capacity: { storage: '5Gi' }, claimRef: undefined }, status: { phase: 'Available' } }),
          volume(8, { status: { phase: 'Released' } }),
        ],
      },
      ['pv-0', 'pv-1', 'pv-2'],
    ),
    path: ['claim-no-volume'],
    state: 'blocked',
    reason: 'NoMatchingVolume',
    says: 'no PersistentVolume of class standard is available: pv-7 is too small (5Gi) and pv-8 was released by shop/data-web-8',
    ways: [['patch pv pv-8', 'risk: the pod starts on the old data of data-web-8']],
  },
  {
    name: 'the volume it names does not exist',
    subject: it,
    world: changed(healthy(), { claims: [pendingClaim(2, { spec: { volumeName: 'mine' } })] }),
    path: ['claim-named-volume'],
    state: 'blocked',
    reason: 'NamedVolumeNotFound',
    says: 'the requested PersistentVolume mine does not exist',
  },
  {
    name: 'its volume was deleted',
    subject: it,
    world: changed(healthy(), { claims: [claim(2, { status: { phase: 'Lost' } })] }, ['pv-2']),
    path: ['claim-lost'],
    state: 'blocked',
    reason: 'ClaimLost',
    says: 'PersistentVolume pv-2 no longer exists, so the claim (phase Lost) cannot be mounted',
    ways: [['delete pvc data-web-2 --wait=false', 'loses data of pvc data-web-2']],
  },
  {
    name: 'its volume was deleted, and there is a backup',
    subject: it,
    world: {
      ...changed(healthy(), { claims: [claim(2, { status: { phase: 'Lost' } })] }, ['pv-2']),
      beside: [
        {
          apiVersion: 'perdure.dev/v1alpha1',
          kind: 'BackupSchedule',
          metadata: { name: 'web', namespace: 'shop' },
          spec: { backup: { schedule: '0 2 * * *' } },
          status: { lastBackup: { path: 's3://backups/web-1', holdsUntil: '2026-01-15T02:00:00Z' } },
        },
      ],
    },
    path: ['claim-lost'],
    state: 'blocked',
    reason: 'ClaimLost',
    says: 'PersistentVolume pv-2 no longer exists, so the claim (phase Lost) cannot be mounted',
    ways: [['restore s3://backups/web-1 --in-place', 'the database loses the writes that the store lacks']],
  },
  {
    name: 'deleted while in use',
    subject: it,
    world: changed(healthy(), {
      claims: [claim(2, { metadata: { deletionTimestamp: ago(600), finalizers: ['kubernetes.io/pvc-protection'] } })],
    }),
    path: ['claim-terminating'],
    state: 'blocked',
    reason: 'ClaimDeletedWhileInUse',
    says: 'the claim was deleted 10m ago and will be removed once web-2 is gone; its volume pv-2 will be deleted with it',
    ways: [
      ['"persistentVolumeReclaimPolicy":"Retain"', 'keeps data'],
      ['delete pod web-2', 'loses data of pvc data-web-2'],
    ],
  },
  {
    name: 'cannot be expanded',
    subject: it,
    world: changed(healthy(), {
      claims: [
        claim(2, {
          spec: { resources: { requests: { storage: '90Ti' } } },
          status: { allocatedResourceStatuses: { storage: 'ControllerResizeInfeasible' } },
        }),
      ],
    }),
    path: ['claim-resize'],
    state: 'blocked',
    reason: 'ExpansionFailed',
    says: 'the claim cannot be expanded from 10Gi to 90Ti (ControllerResizeInfeasible)',
  },
  {
    name: 'recreated empty',
    subject: at('pvc/data-web-1'),
    world: changed(healthy(), {
      claims: [claim(1, { metadata: { creationTimestamp: ago(400) } })],
      volumes: [zoned(1, 'z1', { metadata: { creationTimestamp: ago(398) } })],
    }),
    path: ['claim-recreated'],
    state: 'warned',
    reason: 'ClaimRecreated',
    says: 'the claim was deleted and recreated empty 6m40s ago',
  },
  {
    name: 'created for an existing volume in a manual restore',
    subject: at('pvc/data-web-1'),
    world: changed(healthy(), { claims: [claim(1, { metadata: { creationTimestamp: ago(400) } })] }),
    path: [],
    state: 'fine',
    says: '',
    never: 'empty',
  },
  {
    name: 'a provisioner that Perdure does not serve',
    subject: it,
    world: changed(healthy(), {
      claims: [pendingClaim(2, { metadata: { annotations: { 'volume.kubernetes.io/selected-node': 'n2' } } })],
      nodes: [node('n2', { status: { nodeInfo: { containerRuntimeVersion: 'perdure-process://1' } } })],
    }),
    path: ['claim-provisioning'],
    state: 'blocked',
    reason: 'ProvisionerNotAliased',
    says: 'Perdure does not serve provisioner disk.example.com of StorageClass standard',
    ways: [['perdure up --detach --alias-provisioner disk.example.com', 'keeps data']],
  },
  {
    name: 'reused after a scale-up',
    subject: it,
    world: changed(healthy(), {
      pods: [pod(2, { metadata: { creationTimestamp: ago(100) } })],
      events: [
        event('StatefulSet', 'web', 'SuccessfulDelete', 'delete Pod web-2 in StatefulSet web successful', {
          lastTimestamp: ago(2000),
        }),
      ],
    }),
    path: ['claim-reused'],
    state: 'fine',
    reason: 'ClaimReused',
    says: 'after a scale-up 100s ago, web-2 reused this claim (10d old) with the data from before the scale-down',
  },
  {
    name: 'left by a scale-down',
    subject: at('pvc/data-web-3'),
    world: changed(healthy(), { claims: [claim(3)], volumes: [zoned(3, 'z0')] }),
    path: ['claim-orphaned'],
    state: 'fine',
    reason: 'ClaimScaledAway',
    says: 'the claim is unused (10Gi, 10d old): StatefulSet web no longer has ordinal 3',
    ways: [
      ['scale sts web --replicas=4', 'keeps data'],
      ['delete pvc data-web-3', 'loses data of pvc data-web-3'],
    ],
  },
  {
    name: 'left by a deleted StatefulSet',
    subject: at('pvc/data-old-0'),
    world: changed(healthy(), { claims: [claim(0, { metadata: { name: 'data-old-0' } })] }),
    path: ['claim-orphaned'],
    state: 'fine',
    reason: 'ClaimWithoutStatefulSet',
    says: 'the claim is unused (10Gi, 10d old): no pod mounts it and no StatefulSet has a matching template',
    ways: [['delete pvc data-old-0', 'loses data of pvc data-old-0']],
  },
  {
    name: 'Pending for an unknown reason',
    subject: it,
    world: changed(
      healthy(),
      {
        claims: [pendingClaim(2, { spec: { volumeName: 'pv-7' } })],
        volumes: [volume(7, { spec: { claimRef: { name: 'data-web-2' } }, status: { phase: 'Available' } })],
      },
      ['pv-2'],
    ),
    path: ['claim-pending'],
    state: 'blocked',
    reason: 'ClaimPending',
    says: 'the claim has been Pending for 10m',
  },
];

const n2 = at('node/n2');
const cordoned = node('n2', { spec: { unschedulable: true } });
const exhausted = budget({ status: { disruptionsAllowed: 0, currentHealthy: 2, desiredHealthy: 2 } });

export const NODE_CASES: readonly Case[] = [
  {
    name: 'unreachable for ten minutes',
    subject: n2,
    world: changed(healthy(), { nodes: [silent('n2', 600)] }),
    path: ['node-not-ready'],
    state: 'blocked',
    reason: 'NodeUnreachable',
    says: 'the node has been unreachable for 10m (Ready is Unknown)',
    ways: [
      [
        'delete node n2',
        'risk: local volumes on this node are lost, and if it is still running, two pods write as the same member',
      ],
    ],
  },
  {
    name: 'unreachable because of a simulated failure',
    subject: n2,
    world: changed(healthy(), {
      nodes: [silent('n2', 60, { metadata: { annotations: { 'perdure.dev/failure': 'cut-off' } } })],
    }),
    path: ['node-not-ready'],
    state: 'blocked',
    reason: 'NodeUnreachable',
    says: 'the node has been unreachable for 60s (Ready is Unknown)',
    ways: [['annotate node n2 perdure.dev/failure-', 'keeps data']],
  },
  {
    name: 'unreachable and about to fence itself',
    subject: n2,
    world: changed(healthy(), {
      nodes: [silent('n2', 20, { metadata: { annotations: { 'perdure.dev/self-fencing': 'true' } } })],
    }),
    path: ['node-not-ready'],
    state: 'blocked',
    reason: 'NodeUnreachable',
    says: 'the node has been unreachable for 20s (Ready is Unknown); self-fencing is enabled',
  },
  {
    name: 'reports that it is not ready',
    subject: n2,
    world: changed(healthy(), {
      nodes: [
        node('n2', {
          status: {
            conditions: [
              { type: 'Ready', status: 'False', lastTransitionTime: ago(120), message: 'container runtime is down' },
            ],
          },
        }),
      ],
    }),
    path: ['node-not-ready'],
    state: 'blocked',
    reason: 'NodeNotReady',
    says: 'the node has been NotReady for 2m: container runtime is down',
  },
  {
    name: 'back, but still marked out of service',
    subject: n2,
    world: changed(healthy(), {
      nodes: [
        node('n2', {
          spec: { taints: [{ key: 'node.kubernetes.io/out-of-service', value: 'nodeshutdown', effect: 'NoExecute' }] },
        }),
      ],
    }),
    path: ['node-out-of-service'],
    state: 'blocked',
    reason: 'OutOfServiceTaintLeft',
    says: 'the node has been Ready for 24h but is still marked out of service, so it cannot run pods',
    ways: [['taint node n2 node.kubernetes.io/out-of-service-', 'keeps data']],
  },
  {
    name: 'unreachable and self-fenced',
    subject: n2,
    world: changed(healthy(), {
      nodes: [
        node('n2', {
          spec: { taints: [{ key: 'perdure.dev/self-fenced', effect: 'NoSchedule' }] },
          status: { conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: ago(5) }] },
        }),
      ],
    }),
    path: ['node-fenced'],
    state: 'fine',
    reason: 'NodeSelfFenced',
    says: 'the node could not renew its Lease and fenced itself; its members are rescheduled wherever their volumes allow',
    ways: [['get node n2 -w', 'keeps data']],
  },
  {
    name: 'back after ten minutes with deleted pods still running',
    subject: n2,
    world: changed(healthy(), {
      nodes: [node('n2', { status: { conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: ago(15) }] } })],
      pods: [pod(2, { metadata: { deletionTimestamp: ago(270), deletionGracePeriodSeconds: 30 } })],
    }),
    path: ['node-returned'],
    state: 'waiting',
    reason: 'NodeReturned',
    says: 'the node returned 15s ago and is stopping web-2, which was deleted while it was unreachable',
  },
  {
    name: 'under disk pressure',
    subject: n2,
    world: changed(healthy(), {
      nodes: [
        node('n2', {
          status: {
            conditions: [
              { type: 'Ready', status: 'True', lastTransitionTime: ago(DAY) },
              { type: 'DiskPressure', status: 'True', lastTransitionTime: ago(120) },
            ],
          },
        }),
      ],
    }),
    path: ['node-pressure'],
    state: 'warned',
    reason: 'NodePressure',
    says: 'the node has had DiskPressure for 2m, so it evicts pods and rejects new ones',
  },
  {
    name: 'a budget blocks a drain because another member is not ready',
    subject: n2,
    world: changed(healthy(), { nodes: [cordoned], budgets: [exhausted], pods: [pod(1, unready(300))] }),
    path: ['drain-blocked', 'budget-exhausted', 'not-ready'],
    state: 'blocked',
    reason: 'ContainersNotReady',
    says: 'container db has started but not been ready for 5m',
    ways: [
      [
        '"unhealthyPodEvictionPolicy":"AlwaysAllow"',
        'risk: a member may be evicted while it is recovering; its volumes are kept',
      ],
    ],
  },
  {
    name: 'a drain that would be blocked',
    subject: n2,
    world: changed(healthy(), { budgets: [exhausted], pods: [pod(1, unready(300))] }),
    path: ['drain-blocked'],
    state: 'fine',
    reason: 'DrainWouldBlock',
    says: 'a drain would be unable to evict web-2 (budget web)',
  },
  {
    name: 'members that cannot run on any other node',
    subject: n2,
    world: healthy(),
    path: ['drain-strands'],
    state: 'fine',
    reason: 'DrainStrandsPods',
    says: 'after a drain, web-2 (data-web-2 in zone z2) would stay Pending: no other node can use its volumes',
  },
  {
    name: 'cordoned, with pods to move',
    subject: n2,
    world: changed(healthy(), {
      nodes: [cordoned],
      pods: [pod(2, { spec: { volumes: [{ name: 'tmp', emptyDir: {} }] } })],
    }),
    path: ['drain-leftovers'],
    state: 'fine',
    reason: 'NodeNotDrained',
    says: 'the node is cordoned and still runs web-2; web-2 would lose emptyDir data (--delete-emptydir-data)',
    ways: [
      ['drain n2 --ignore-daemonsets --delete-emptydir-data', 'loses data of emptyDir volumes and bare pods only'],
    ],
  },
];

const pdb = at('pdb/web');
export const BUDGET_CASES: readonly Case[] = [
  {
    name: 'exhausted by a member that is not ready',
    subject: pdb,
    world: changed(healthy(), { budgets: [exhausted], pods: [pod(1, unready(300))] }),
    path: ['budget-exhausted', 'not-ready'],
    state: 'blocked',
    reason: 'ContainersNotReady',
    says: 'container db has started but not been ready for 5m',
  },
  {
    name: 'exhausted by an eviction in progress',
    subject: pdb,
    world: changed(healthy(), {
      budgets: [exhausted],
      pods: [pod(1, { metadata: { deletionTimestamp: ago(-20), deletionGracePeriodSeconds: 30 } })],
    }),
    path: ['budget-exhausted', 'pod-terminating'],
    state: 'waiting',
    reason: 'PodTerminating',
    says: 'the pod was deleted 10s ago and is shutting down; it will be killed in 20s at the latest',
  },
  {
    name: 'never allows anything',
    subject: pdb,
    world: changed(healthy(), {
      budgets: [
        budget({
          spec: { minAvailable: 3, maxUnavailable: undefined },
          status: { disruptionsAllowed: 0, desiredHealthy: 3 },
        }),
      ],
    }),
    path: ['budget-zero'],
    state: 'blocked',
    reason: 'BudgetNeverAllowsEviction',
    says: 'the budget never allows an eviction: minAvailable 3 requires 3 of 3 pods to stay up, so every drain that includes one hangs',
    ways: [['"maxUnavailable":1', 'risk: one member at a time is down']],
  },
  {
    name: 'selects nothing',
    subject: pdb,
    world: changed(healthy(), {
      budgets: [
        budget({
          spec: { selector: { matchLabels: { app: 'wbe' } } },
          status: { disruptionsAllowed: 0, currentHealthy: 0, desiredHealthy: 0, expectedPods: 0 },
        }),
      ],
    }),
    path: ['budget-empty'],
    state: 'warned',
    reason: 'BudgetSelectsNoPods',
    says: 'the budget protects nothing: no pod in namespace shop matches app=wbe',
  },
  {
    name: 'two budgets for one pod',
    subject: pdb,
    world: changed(healthy(), { budgets: [budget(), budget({ metadata: { name: 'all' } })] }),
    path: ['budget-overlap'],
    state: 'blocked',
    reason: 'MultipleBudgets',
    says: 'web-0, web-1 and web-2 are selected by more than one budget (web and all), so the eviction API returns an error',
  },
  {
    name: 'cannot be computed',
    subject: pdb,
    world: changed(healthy(), {
      budgets: [
        budget({
          status: {
            conditions: [
              {
                type: 'DisruptionAllowed',
                status: 'False',
                reason: 'SyncFailed',
                message: 'found no controller ref for pod "web-0"',
              },
            ],
          },
        }),
      ],
    }),
    path: ['budget-unsynced'],
    state: 'blocked',
    reason: 'BudgetSyncFailed',
    says: 'the budget cannot be computed: found no controller ref for pod "web-0"',
  },
];

const svc = at('svc/web');
const named = service({ spec: { ports: [{ port: 5432, targetPort: 'sql' }] } });

export const SERVICE_CASES: readonly Case[] = [
  {
    name: 'no pod matches its selector',
    subject: svc,
    world: changed(healthy(), { services: [service({ spec: { selector: { app: 'shop' } } })] }),
    path: ['service-without-pods'],
    state: 'blocked',
    reason: 'ServiceSelectsNoPods',
    says: 'no pod in namespace shop matches the selector app=shop, so the Service has no endpoints',
    ways: [['get pods --show-labels', 'keeps data']],
  },
  {
    name: 'none of its pods is Ready',
    subject: svc,
    world: changed(healthy(), { pods: [0, 1, 2].map((ordinal) => pod(ordinal, unready(300))) }),
    path: ['service-unready', 'not-ready'],
    state: 'blocked',
    reason: 'ContainersNotReady',
    says: 'container db has started but not been ready for 5m',
  },
  {
    name: 'a targetPort that no container declares',
    subject: svc,
    world: changed(healthy(), { services: [named] }),
    path: ['service-port'],
    state: 'blocked',
    reason: 'TargetPortNotFound',
    says: 'no selected pod declares targetPort sql (of port 5432)',
  },
];
