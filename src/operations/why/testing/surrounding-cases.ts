import type { VolumeUsage } from '../../base/evidence.ts';
import type { Objects, Observed } from '../../base/observed.ts';
import {
  ago,
  budget,
  changed,
  claim,
  container,
  creating,
  event,
  healthy,
  node,
  over,
  pod,
  service,
  set,
  unready,
} from '../../base/testing/objects.ts';
import { at, type Case } from './cases.ts';

const GIB = 1024 ** 3;
const web = at('sts/web');

const CRASHED = unready(120, {
  restartCount: 3,
  state: { waiting: { reason: 'CrashLoopBackOff' } },
  lastState: { terminated: { exitCode: 1, finishedAt: ago(10) } },
});

/** web-2 crashes with this log. */
const crashing = (text: string, parts: Partial<Objects> = {}, podPart: object = {}): Observed => ({
  ...changed(healthy(), { pods: [pod(2, over(CRASHED, podPart))], ...parts }),
  logs: [{ namespace: 'shop', pod: 'web-2', container: 'db', previous: true, text }],
});

const measured = (usage: Partial<VolumeUsage>): Observed => ({
  ...healthy(),
  volumeUsage: [
    {
      namespace: 'shop',
      claim: 'data-web-2',
      capacityBytes: 10 * GIB,
      availableBytes: 5 * GIB,
      inodes: 655_360,
      inodesFree: 600_000,
      ...usage,
    },
  ],
});

const broker = service({
  metadata: { name: 'kafka' },
  spec: { clusterIP: '10.96.0.9', ports: [{ port: 9092 }], selector: { app: 'kafka' } },
});
const policy = (spec: object): Partial<Objects> => ({
  networkPolicies: [
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'lockdown', namespace: 'shop' },
      spec,
    },
  ],
});
const ownedByJob = {
  metadata: {
    name: 'nightly-x7k2p',
    ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name: 'nightly', uid: 'job', controller: true }],
  },
};
const syncFailed = budget({
  status: {
    disruptionsAllowed: 0,
    conditions: [
      {
        type: 'DisruptionAllowed',
        status: 'False',
        reason: 'SyncFailed',
        message: 'jobs.batch does not implement the scale subresource',
      },
    ],
  },
});
const perdureNode = node('n2', { status: { nodeInfo: { containerRuntimeVersion: 'perdure-process://0.2.0' } } });
const largerTemplate = set({
  spec: {
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { resources: { requests: { storage: '50Gi' } } } }],
  },
});

/** Causes outside the pod's own status: its volumes, its neighbours, its history, and Perdure's options. */
export const SURROUNDING_CASES: readonly Case[] = [
  {
    name: 'a full volume under a Ready member',
    subject: web,
    world: measured({ availableBytes: 0 }),
    path: ['claims-unhealthy', 'claim-full'],
    state: 'blocked',
    reason: 'VolumeFull',
    says: 'volume data-web-2 is full: 0 B of 10 GiB free',
    ways: [['perdure resize sts/web --to 20Gi', 'keeps data']],
  },
  {
    name: 'a volume without free inodes',
    subject: at('pod/web-2'),
    world: measured({ inodesFree: 0 }),
    path: ['volume-full', 'claim-full'],
    state: 'blocked',
    reason: 'VolumeOutOfInodes',
    says: 'volume data-web-2 is full: 0 of 655360 inodes free',
  },
  {
    name: 'a nearly full volume',
    subject: web,
    world: measured({ availableBytes: GIB / 2 }),
    path: ['claims-unhealthy', 'claim-full'],
    state: 'warned',
    reason: 'VolumeNearlyFull',
    says: 'volume data-web-2 is nearly full: 512 MiB of 10 GiB free',
  },
  {
    name: 'expanding a claim does not help on a shared file system',
    subject: at('pvc/data-web-2'),
    world: measured({ capacityBytes: 500 * GIB, availableBytes: 0 }),
    path: ['claim-full'],
    state: 'blocked',
    reason: 'VolumeFull',
    says: 'volume data-web-2 is full: 0 B of 500 GiB free on a shared file system',
    never: '20Gi',
  },
  {
    name: 'a file system that reports no inodes is not out of them',
    subject: web,
    world: measured({ inodes: 0, inodesFree: 0 }),
    path: [],
    state: 'fine',
    says: '',
  },
  {
    name: 'only the log shows that the volume is full',
    subject: web,
    world: crashing('PANIC: could not write to file "pg_wal/xlogtemp.31": No space left on device\n'),
    path: ['blocked-at-ordinal', 'volume-full', 'claim-full'],
    state: 'blocked',
    reason: 'NoSpaceLogged',
    says: 'volume data-web-2 may be full: container db of web-2 reports "PANIC: could not write to file "pg_wal/xlogtemp.31": No space left on device"',
  },
  {
    name: 'no space on another file system',
    subject: web,
    world: crashing('cannot write /dev/shm/segment: No space left on device\n'),
    path: ['blocked-at-ordinal', 'crash-loop'],
    state: 'blocked',
    reason: 'ContainerCrashes',
    says: 'container db crashes (exit code 1); 3 restarts in 24h, now in CrashLoopBackOff',
    never: 'claim-full',
  },
  {
    name: 'claims smaller than the template, one of which is being expanded',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [largerTemplate],
      claims: [claim(1, { spec: { resources: { requests: { storage: '50Gi' } } } })],
    }),
    path: ['claims-smaller'],
    state: 'warned',
    reason: 'ClaimsSmallerThanTemplate',
    says: 'volumeClaimTemplate data requests 50Gi, but data-web-0 has 10Gi and data-web-2 has 10Gi',
    ways: [['perdure resize sts/web --to 50Gi', 'keeps data']],
  },
  {
    name: 'an expansion that no resizer starts',
    subject: web,
    world: changed(healthy(), { claims: [claim(1, { spec: { resources: { requests: { storage: '50Gi' } } } })] }),
    path: ['claims-unhealthy', 'claim-resize'],
    state: 'warned',
    reason: 'ExpansionNotStarted',
    says: 'the claim requests 50Gi and has 10Gi, but no resizer has started to expand it',
  },
  {
    name: 'a program prints the value of a Service link variable',
    subject: web,
    world: crashing('invalid literal for int(): tcp://10.96.0.9:9092', { services: [broker] }),
    path: ['blocked-at-ordinal', 'service-link'],
    state: 'blocked',
    reason: 'ServiceLinkVariable',
    says: 'possible cause: Service kafka sets KAFKA_PORT=tcp://10.96.0.9:9092 in container db, whose last output points to it',
    ways: [['"enableServiceLinks":false', 'keeps data']],
  },
  {
    name: 'a program named like a Service complains about a port',
    subject: web,
    world: crashing(
      'port is deprecated',
      { services: [broker] },
      { spec: { containers: [container({ image: 'confluentinc/cp-kafka:7' })] } },
    ),
    path: ['blocked-at-ordinal', 'service-link'],
    state: 'blocked',
    reason: 'ServiceLinkVariable',
    says: 'possible cause: Service kafka sets KAFKA_PORT=tcp://10.96.0.9:9092 in container db, whose last output points to it',
  },
  {
    name: 'a client that cannot connect to a Service is not hurt by its variable',
    subject: web,
    world: crashing('tcp://10.96.0.9:9092: connection refused', { services: [broker] }),
    path: ['blocked-at-ordinal', 'crash-loop'],
    state: 'blocked',
    reason: 'ContainerCrashes',
    says: 'container db crashes (exit code 1); 3 restarts in 24h, now in CrashLoopBackOff',
    never: 'service-link',
  },
  {
    name: 'a NetworkPolicy isolates the members from each other',
    subject: web,
    world: crashing('cannot join', policy({ podSelector: {} })),
    path: ['blocked-at-ordinal', 'network-policy'],
    state: 'blocked',
    reason: 'NetworkPolicyDenies',
    says: "possible cause: NetworkPolicy lockdown denies this pod's connections to web-0 (Ingress)",
  },
  {
    name: 'a NetworkPolicy allows the peers but not DNS',
    subject: web,
    world: crashing(
      'cannot join',
      policy({ podSelector: {}, policyTypes: ['Egress'], egress: [{ to: [{ podSelector: {} }] }] }),
    ),
    path: ['blocked-at-ordinal', 'network-policy'],
    state: 'blocked',
    reason: 'NetworkPolicyDenies',
    says: "possible cause: NetworkPolicy lockdown denies this pod's DNS lookups (Egress)",
  },
  {
    name: 'a NetworkPolicy protects a Service that the log mentions',
    subject: web,
    world: changed(
      crashing('cannot reach kafka:9092', {
        ...policy({ podSelector: { matchLabels: { app: 'kafka' } } }),
        services: [broker],
      }),
      {
        pods: [pod(0, { metadata: { name: 'kafka-0', labels: { app: 'kafka' }, ownerReferences: [] } })],
      },
    ),
    path: ['blocked-at-ordinal', 'network-policy'],
    state: 'blocked',
    reason: 'NetworkPolicyDenies',
    says: "possible cause: NetworkPolicy lockdown denies this pod's connections to kafka-0 on port 9092 (Ingress)",
  },
  {
    name: 'a NetworkPolicy is no suspect while the pods are healthy',
    subject: web,
    world: changed(healthy(), policy({ podSelector: {} })),
    path: [],
    state: 'fine',
    says: '',
  },
  {
    name: 'the finished pod of a Job breaks the budget of a StatefulSet',
    subject: web,
    world: changed(healthy(), {
      budgets: [syncFailed],
      pods: [pod(0, { ...ownedByJob, status: { phase: 'Succeeded' } })],
    }),
    path: ['budget-broken', 'budget-unsynced'],
    state: 'warned',
    reason: 'BudgetSelectsUnscalablePods',
    says: 'the budget allows no evictions because it selects pod nightly-x7k2p of Job/nightly: jobs.batch does not implement the scale subresource',
    ways: [['"operator":"DoesNotExist"', 'keeps data']],
  },
  {
    name: 'a Service selects the pod of a Job',
    subject: at('svc/web'),
    world: changed(healthy(), { pods: [pod(0, ownedByJob)] }),
    path: ['service-selects-jobs'],
    state: 'warned',
    reason: 'ServiceSelectsJobPods',
    says: 'the Service also selects nightly-x7k2p of Job nightly, so some connections may go there',
  },
  {
    name: 'a deleted Service is held by a finalizer',
    subject: at('svc/web'),
    world: changed(healthy(), {
      services: [service({ metadata: { deletionTimestamp: ago(60), finalizers: ['example.com/lb'] } })],
    }),
    path: ['object-terminating'],
    state: 'blocked',
    reason: 'HeldByFinalizers',
    says: 'Service web was deleted 60s ago and is held by finalizer example.com/lb',
  },
  {
    name: 'Perdure runs without --load-balancers',
    subject: at('svc/web'),
    world: changed(healthy(), {
      nodes: [perdureNode],
      services: [service({ metadata: { creationTimestamp: ago(10) }, spec: { type: 'LoadBalancer' } })],
    }),
    path: ['service-no-address'],
    state: 'blocked',
    reason: 'LoadBalancerPending',
    says: 'the Service has no external address after 10s',
    ways: [['--load-balancers', 'keeps data']],
  },
  {
    name: 'Perdure runs without --allow-host-path',
    subject: at('pod/web-2'),
    world: changed(healthy(), {
      nodes: [perdureNode],
      pods: [pod(2, over(creating(30), { spec: { volumes: [{ name: 'host', hostPath: { path: '/srv' } }] } }))],
      events: [
        event(
          'Pod',
          'web-2',
          'FailedMount',
          'MountVolume.SetUp failed for volume "host" : hostPath volumes are not allowed on this node',
        ),
      ],
    }),
    path: ['host-path-disabled'],
    state: 'blocked',
    reason: 'HostPathDisabled',
    says: 'Perdure was started without --allow-host-path, so it does not mount hostPath volume host',
    ways: [['--allow-host-path', 'risk: any pod can then read and write files on the host']],
  },
  {
    name: 'a Ready member has just restarted',
    subject: web,
    world: changed(healthy(), {
      pods: [
        pod(2, {
          status: {
            containerStatuses: [
              {
                name: 'db',
                ready: true,
                restartCount: 2,
                state: { running: {} },
                lastState: { terminated: { exitCode: 139, finishedAt: ago(90) } },
              },
            ],
          },
        }),
      ],
    }),
    path: ['recent-restarts'],
    state: 'warned',
    reason: 'ContainerRestarted',
    says: 'container db of web-2 has restarted 2 times, most recently 90s ago (exit code 139, SIGSEGV)',
  },
  {
    name: 'the predecessor of a Ready pod was evicted',
    subject: at('pod/web-2'),
    world: changed(healthy(), {
      events: [event('Pod', 'web-2', 'Evicted', 'out of disk', { involvedObject: { uid: 'a' } })],
    }),
    path: ['pods-removed'],
    state: 'warned',
    reason: 'PodEvicted',
    says: 'web-2 was evicted by its kubelet 20s ago: out of disk',
  },
  {
    name: 'a member is recreated in a loop for a reason that no cause knows',
    subject: web,
    world: changed(
      healthy(),
      {
        events: ['a', 'b', 'c'].map((uid) =>
          event('Pod', 'web-2', 'VendorCheckFailed', 'the license has expired', { involvedObject: { uid } }),
        ),
      },
      ['web-2'],
    ),
    path: ['recreated-repeatedly'],
    state: 'blocked',
    reason: 'PodRecreatedRepeatedly',
    says: 'web-2 was deleted and recreated 3 times within 3m; its last warning was VendorCheckFailed: the license has expired',
  },
  {
    name: 'the status still counts a pod that is gone',
    subject: web,
    world: changed(healthy(), { statefulSets: [set({ status: { replicas: 4 } })] }),
    path: ['state-differs'],
    state: 'blocked',
    reason: 'StatusOutOfDate',
    says: 'all pods are available, but the controller has not updated the status (replicas: 4, want 3)',
  },
  {
    name: 'the status does not count a pod that is updated',
    subject: web,
    world: changed(healthy(), { statefulSets: [set({ status: { updatedReplicas: 2 } })] }),
    path: ['state-differs'],
    state: 'blocked',
    reason: 'StatusOutOfDate',
    says: 'all pods are available, but the controller has not updated the status (updatedReplicas: 2, want 3)',
  },
  {
    name: 'all members are Ready, but the controller does not scale down',
    subject: web,
    world: changed(healthy(), { statefulSets: [set({ spec: { replicas: 2 } })] }),
    path: ['state-differs'],
    state: 'blocked',
    reason: 'PodNotDeletedYet',
    says: "the controller's next step is to delete web-2, and it has not done so (replicas: 3, want 2; available: 3, want 2)",
  },
  {
    name: 'all members are Ready, but the controller has not seen the latest change',
    subject: web,
    world: changed(healthy(), { statefulSets: [set({ metadata: { generation: 2 } })] }),
    path: ['state-differs'],
    state: 'blocked',
    reason: 'SpecNotObserved',
    says: 'the controller has not processed the latest change (observedGeneration: 1, want 2)',
  },
];
