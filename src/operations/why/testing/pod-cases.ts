import type { Pod } from '../../base/observed.ts';
import {
  ago,
  changed,
  container,
  creating,
  event,
  healthy,
  pod,
  set,
  silent,
  unready,
} from '../../base/testing/objects.ts';
import { at, type Case } from './cases.ts';

const it = at('pod/web-2');
const withPod = (made: Pod, ...events: readonly ReturnType<typeof event>[]) =>
  changed(healthy(), { pods: [made], events });
const about = (reason: string, message: string) => event('Pod', 'web-2', reason, message);
const db = (part: object) => ({ spec: { containers: [container(part)] } });
const merge = (...parts: readonly object[]): object => Object.assign({}, ...parts);
const deleted = (seconds: number) => ({
  metadata: { deletionTimestamp: ago(seconds), deletionGracePeriodSeconds: 30 },
});
const crashed = (restarts: number, part: object = {}) => ({
  restartCount: restarts,
  state: { waiting: { reason: 'CrashLoopBackOff', message: 'back-off' } },
  lastState: { terminated: { exitCode: 1, reason: 'Error', startedAt: ago(95), finishedAt: ago(60), ...part } },
});

export const POD_CASES: readonly Case[] = [
  {
    name: 'terminating within its grace period',
    subject: it,
    world: withPod(pod(2, deleted(-20))),
    path: ['pod-terminating'],
    state: 'waiting',
    reason: 'PodTerminating',
    says: 'the pod was deleted 10s ago and is shutting down; it will be killed in 20s at the latest',
  },
  {
    name: 'terminating beyond its grace period',
    subject: it,
    world: withPod(pod(2, deleted(120))),
    path: ['pod-terminating'],
    state: 'blocked',
    reason: 'GracePeriodExceeded',
    says: 'the pod was deleted 2m30s ago and its grace period ended 2m ago, but node n2 has not removed it',
    ways: [
      ['--grace-period=0 --force', 'risk: if the old process is still running, two pods write as the same member'],
    ],
  },
  {
    name: 'Terminating and held by a finalizer',
    subject: it,
    world: withPod(pod(2, { metadata: { deletionTimestamp: ago(120), finalizers: ['example.com/handover'] } })),
    path: ['pod-finalizer'],
    state: 'blocked',
    reason: 'HeldByFinalizers',
    says: 'Pod web-2 was deleted 2m ago and is held by finalizer example.com/handover',
    ways: [
      ['"finalizers":null', 'risk: the cleanup that a finalizer guards, such as a switchover or a backup, is skipped'],
    ],
  },
  {
    name: 'Terminating on a dead node',
    subject: it,
    world: changed(withPod(pod(2, merge(unready(600), deleted(300)))), { nodes: [silent('n2', 600)] }),
    path: ['node-lost', 'node-not-ready'],
    state: 'blocked',
    reason: 'NodeUnreachable',
    says: 'the node has been unreachable for 10m (Ready is Unknown)',
    ways: [
      [
        'taint node n2 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute',
        'risk: if the old process is still running, two pods write as the same member',
      ],
      [
        'delete pod web-2 --grace-period=0 --force',
        'risk: if the old process is still running, two pods write as the same member',
      ],
    ],
  },
  {
    name: 'deleted with a long grace period on a node that has just died',
    subject: it,
    world: changed(withPod(pod(2, merge(unready(60), deleted(-10)))), { nodes: [silent('n2', 60)] }),
    path: ['node-lost'],
    state: 'blocked',
    reason: 'TerminatingOnLostNode',
    says: 'the pod was deleted 20s ago and is stuck in Terminating: node n2 is unreachable and cannot confirm that its containers have stopped',
  },
  {
    name: 'its node is unreachable, within its tolerationSeconds',
    subject: it,
    world: changed(
      withPod(
        pod(
          2,
          merge(unready(60), {
            spec: {
              tolerations: [
                {
                  key: 'node.kubernetes.io/unreachable',
                  operator: 'Exists',
                  effect: 'NoExecute',
                  tolerationSeconds: 30,
                },
              ],
            },
          }),
        ),
      ),
      {
        nodes: [
          silent('n2', 20, {
            spec: { taints: [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute', timeAdded: ago(20) }] },
          }),
        ],
      },
    ),
    path: ['node-lost'],
    state: 'blocked',
    reason: 'NodeLost',
    says: 'node n2 is unreachable; the pod will be evicted in 10s (tolerationSeconds 30)',
  },
  {
    name: 'its node object is gone',
    subject: it,
    world: changed(withPod(pod(2)), {}, ['n2']),
    path: ['node-lost'],
    state: 'waiting',
    reason: 'NodeDeleted',
    says: 'node n2 no longer exists; the pod will be garbage collected within a minute',
  },
  {
    name: 'preStop sleeps longer than the grace period',
    subject: it,
    world: withPod(pod(2, db({ lifecycle: { preStop: { exec: { command: ['sh', '-c', 'leave && sleep 60'] } } } }))),
    path: ['prestop-overruns'],
    state: 'warned',
    reason: 'PreStopSleepTooLong',
    says: 'the preStop hook of db sleeps for 60s and the grace period is 30s, which leaves no time for a clean shutdown',
    ways: [['"terminationGracePeriodSeconds":90', 'keeps data']],
  },
  {
    name: 'preStop overran the grace period',
    subject: it,
    world: withPod(
      pod(2, db({ lifecycle: { preStop: { exec: { command: ['/leave.sh'] } } } })),
      about('FailedPreStopHook', 'PreStopHook failed'),
    ),
    path: ['prestop-overruns'],
    state: 'warned',
    reason: 'PreStopHookFailed',
    says: 'the preStop hook of db failed or did not finish within the grace period of 30s',
  },
  {
    name: 'evicted by its node',
    subject: it,
    world: withPod(
      pod(2, {
        status: {
          phase: 'Failed',
          reason: 'Evicted',
          message: 'The node was low on resource: memory.',
          containerStatuses: [],
        },
      }),
      event('StatefulSet', 'web', 'SuccessfulDelete', 'delete Pod web-2 in StatefulSet web successful', { count: 4 }),
    ),
    path: ['pod-failed'],
    state: 'waiting',
    reason: 'PodFailed',
    says: 'the pod has failed (Evicted): The node was low on resource: memory; it has been recreated 4 times recently',
  },
  {
    name: 'a container that may not restart has failed',
    subject: it,
    world: withPod(
      pod(2, {
        status: {
          phase: 'Failed',
          initContainerStatuses: [{ name: 'sidecar', state: { terminated: { exitCode: 137 } } }],
          containerStatuses: [
            { name: 'helper', state: { terminated: { exitCode: 0 } } },
            { name: 'db', state: { terminated: { exitCode: 128, reason: 'StartError', message: 'no such file' } } },
          ],
        },
      }),
    ),
    path: ['pod-failed'],
    state: 'waiting',
    reason: 'PodFailed',
    says: 'the pod has failed: container db terminated with exit code 128: "no such file"',
  },
  {
    name: 'the image cannot be pulled',
    subject: it,
    world: withPod(
      pod(
        2,
        merge(
          db({ image: 'postgres:71' }),
          creating(300, { reason: 'ImagePullBackOff', message: 'Back-off pulling image "postgres:71"' }),
        ),
      ),
      about('Failed', 'Failed to pull image "postgres:71": manifest unknown'),
    ),
    path: ['image-pull'],
    state: 'blocked',
    reason: 'ImagePullFailed',
    says: 'container db cannot pull image postgres:71 (ImagePullBackOff): manifest unknown',
    ways: [['set image sts/web', 'keeps data']],
  },
  {
    name: 'a ConfigMap is missing',
    subject: it,
    world: withPod(
      pod(2, creating(300, { reason: 'CreateContainerConfigError', message: 'configmap "db-conf" not found' })),
    ),
    path: ['config-missing'],
    state: 'blocked',
    reason: 'ConfigNotFound',
    says: 'the pod has been unable to start for 5m: ConfigMap db-conf does not exist in namespace shop',
  },
  {
    name: 'a Secret to be mounted is missing',
    subject: it,
    world: withPod(
      pod(2, creating(300)),
      about('FailedMount', 'MountVolume.SetUp failed for volume "tls" : secret "db-tls" not found'),
    ),
    path: ['config-missing'],
    state: 'blocked',
    reason: 'ConfigNotFound',
    says: 'the pod has been unable to start for 5m: Secret db-tls does not exist in namespace shop',
  },
  {
    name: 'the volume is still attached to a dead node',
    subject: it,
    world: changed(
      withPod(
        pod(2, creating(120)),
        about(
          'FailedAttachVolume',
          'Multi-Attach error for volume "pv-2" Volume is already exclusively attached to one node and can\'t be attached to another',
        ),
      ),
      {
        nodes: [silent('n1', 400)],
        attachments: [
          {
            apiVersion: 'storage.k8s.io/v1',
            kind: 'VolumeAttachment',
            metadata: { name: 'csi-1' },
            spec: { attacher: 'disk.example.com', nodeName: 'n1', source: { persistentVolumeName: 'pv-2' } },
            status: { attached: true },
          },
        ],
      },
    ),
    path: ['volume-attach', 'node-not-ready'],
    state: 'blocked',
    reason: 'NodeUnreachable',
    says: 'the node has been unreachable for 6m40s (Ready is Unknown)',
  },
  {
    name: 'a volume cannot be mounted',
    subject: it,
    world: withPod(
      pod(2, creating(300)),
      about('FailedMount', 'MountVolume.SetUp failed for volume "pv-2" : mount failed: exit status 32'),
    ),
    path: ['volume-mount'],
    state: 'blocked',
    reason: 'MountFailed',
    says: 'node n2 has been unable to mount a volume for 5m: MountVolume.SetUp failed for volume "pv-2" : mount failed: exit status 32',
  },
  {
    name: 'a volume cannot be mounted any more, where containers have run before',
    subject: it,
    world: withPod(
      pod(2, unready(300, crashed(1, { exitCode: 137, finishedAt: ago(3600) }))),
      about('FailedMount', 'MountVolume.SetUp failed for volume "data" : the data of volume pv-2 is gone'),
    ),
    path: ['volume-mount'],
    state: 'blocked',
    reason: 'MountFailed',
    says: 'node n2 has been unable to mount a volume for 5m: MountVolume.SetUp failed for volume "data" : the data of volume pv-2 is gone',
  },
  {
    name: 'the command does not exist',
    subject: it,
    world: withPod(
      pod(2, creating(300, { reason: 'RunContainerError', message: 'exec: "/start": no such file or directory' })),
    ),
    path: ['container-not-created'],
    state: 'blocked',
    reason: 'ContainerStartFailed',
    says: 'container db cannot be started (RunContainerError): exec: "/start": no such file or directory',
  },
  {
    name: 'an init container never finishes',
    subject: it,
    world: withPod(
      pod(
        2,
        merge(
          { spec: { initContainers: [{ name: 'wait', resources: {} }], containers: [{ name: 'db', resources: {} }] } },
          {
            status: {
              phase: 'Pending',
              conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: ago(900) }],
              initContainerStatuses: [
                {
                  name: 'wait',
                  ready: false,
                  restartCount: 0,
                  state: { running: { startedAt: ago(900) } },
                  lastState: {},
                },
              ],
              containerStatuses: [],
            },
          },
        ),
      ),
    ),
    path: ['init-container'],
    state: 'blocked',
    reason: 'InitContainerRunning',
    says: 'init container wait is still running after 15m',
  },
  {
    name: 'out of memory',
    subject: it,
    world: withPod(
      pod(
        2,
        merge(
          db({ resources: { limits: { memory: '1Gi' } } }),
          unready(600, crashed(3, { exitCode: 137, reason: 'OOMKilled' })),
        ),
      ),
    ),
    path: ['out-of-memory'],
    state: 'blocked',
    reason: 'OOMKilled',
    says: 'container db was OOMKilled at its memory limit of 1Gi; 3 restarts',
  },
  {
    name: 'killed by its liveness probe while it recovers, without a startupProbe',
    subject: it,
    world: withPod(
      pod(
        2,
        merge(
          db({ livenessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 10, failureThreshold: 3 } }),
          unready(900, crashed(7, { exitCode: 137, startedAt: ago(95), finishedAt: ago(60) })),
        ),
      ),
      about('Killing', 'Container db failed liveness probe, will be restarted'),
    ),
    path: ['liveness-kills'],
    state: 'blocked',
    reason: 'LivenessProbeKillsDuringStartup',
    says: 'container db is killed by its liveness probe (tcp :5432) after 35s, before it is ready, and has no startupProbe; 7 restarts',
    ways: [
      [
        '"startupProbe":{"tcpSocket":{"port":5432},"periodSeconds":10,"failureThreshold":60}',
        'risk: a crash recovery that is in progress starts over; volumes are kept',
      ],
    ],
  },
  {
    name: 'killed by its startup probe',
    subject: it,
    world: withPod(
      pod(
        2,
        merge(
          db({ startupProbe: { httpGet: { port: 8080, path: '/up' }, periodSeconds: 5, failureThreshold: 6 } }),
          unready(900, crashed(4)),
        ),
      ),
      about(
        'Unhealthy',
        'Startup probe failed: Get "http://10.0.0.1:8080/up": dial tcp 10.0.0.1:8080: connect: connection refused',
      ),
      about('Killing', 'Container db failed startup probe, will be restarted'),
    ),
    path: ['startup-kills'],
    state: 'blocked',
    reason: 'StartupProbeKills',
    says: 'container db is killed because its startup probe (GET :8080/up) does not succeed within 30s: Get "http://10.0.0.1:8080/up": dial tcp 10.0.0.1:8080: connect: connection refused; 4 restarts',
  },
  {
    name: 'a crash loop',
    subject: it,
    world: withPod(pod(2, unready(900, crashed(6, { message: 'FATAL: data directory has wrong ownership' })))),
    path: ['crash-loop'],
    state: 'blocked',
    reason: 'ContainerCrashes',
    says: 'container db crashes (exit code 1: "FATAL: data directory has wrong ownership"); 6 restarts in 24h, now in CrashLoopBackOff',
  },
  {
    name: 'the readiness probe gets 503 for four minutes',
    subject: it,
    world: withPod(
      pod(2, merge(db({ readinessProbe: { httpGet: { port: 'http', path: '/ready' } } }), unready(240))),
      about('Unhealthy', 'Readiness probe failed: HTTP probe failed with statuscode: 503'),
    ),
    path: ['readiness-fails'],
    state: 'blocked',
    reason: 'ReadinessProbeFails',
    says: 'the readiness probe of db (GET :http/ready) has been failing for 4m: HTTP probe failed with statuscode: 503',
  },
  {
    name: 'a readiness gate is closed',
    subject: it,
    world: withPod(
      pod(
        2,
        merge(
          { spec: { readinessGates: [{ conditionType: 'example.com/lb' }] } },
          {
            status: {
              conditions: [
                { type: 'Ready', status: 'False', lastTransitionTime: ago(200) },
                { type: 'ContainersReady', status: 'True' },
              ],
            },
          },
        ),
      ),
    ),
    path: ['readiness-gate'],
    state: 'blocked',
    reason: 'ReadinessGatesNotReady',
    says: 'the containers are ready, but readiness gate example.com/lb is not True',
  },
  {
    name: 'Ready, but not long enough',
    subject: it,
    world: changed(
      withPod(pod(2, { status: { conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: ago(10) }] } })),
      { statefulSets: [set({ spec: { minReadySeconds: 30 } })] },
    ),
    path: ['min-ready'],
    state: 'waiting',
    reason: 'MinReadySecondsPending',
    says: 'the pod is Ready and becomes available in 20s (minReadySeconds 30)',
  },
  {
    name: 'being started',
    subject: it,
    world: withPod(pod(2, creating(5))),
    path: ['not-ready'],
    state: 'waiting',
    reason: 'ContainersNotStarted',
    says: 'container db has not started after 5s',
  },
  {
    name: 'not ready for ten minutes, for an unknown reason',
    subject: it,
    world: withPod(pod(2, unready(600))),
    path: ['not-ready'],
    state: 'blocked',
    reason: 'ContainersNotReady',
    says: 'container db has started but not been ready for 10m',
  },
  {
    name: 'members wait for DNS names that only Ready pods have',
    subject: it,
    world: changed(healthy(), {
      statefulSets: [set({ spec: { podManagementPolicy: 'Parallel' } })],
      pods: [0, 1, 2].map((ordinal) =>
        pod(
          ordinal,
          merge(unready(30), db({ command: ['sh', '-c', 'until getent hosts web-0.web; do sleep 1; done'] })),
        ),
      ),
    }),
    path: ['peers-unnamed'],
    state: 'blocked',
    reason: 'PeerNamesNotPublished',
    says: 'the pod refers to its peers by name and has not been Ready for 30s; Service web publishes only Ready pods and there are none, so the members may be deadlocked',
    ways: [['"publishNotReadyAddresses":true', 'keeps data']],
  },
  {
    name: 'killed by a liveness probe that times out',
    subject: it,
    world: withPod(
      pod(
        2,
        merge(
          unready(30, { restartCount: 3, state: { running: { startedAt: ago(5) } } }),
          db({ livenessProbe: { exec: { command: ['check'] } }, readinessProbe: { exec: { command: ['check'] } } }),
        ),
      ),
      about('Killing', 'Container db failed liveness probe, will be restarted'),
      about('Unhealthy', 'Liveness probe failed: command timed out: "check" timed out after 1s'),
    ),
    path: ['liveness-kills'],
    state: 'blocked',
    reason: 'LivenessProbeTimesOut',
    says: 'container db is killed because its liveness probe (exec check) times out after 1s; 3 restarts',
    never: 'startupProbe',
    ways: [['"livenessProbe":{"timeoutSeconds":5},"readinessProbe":{"timeoutSeconds":5}', 'keeps data']],
  },
];
