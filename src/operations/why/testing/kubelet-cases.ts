import type { Event, Observed, Pod } from '../../base/observed.ts';
import {
  ago,
  changed,
  creating,
  event,
  healthy,
  NEW,
  pod,
  revision,
  set,
  status,
  unready,
} from '../../base/testing/objects.ts';
import { at, type Case } from './cases.ts';

// The messages and statuses below are those of kubelet 1.34 with containerd 1.6. tests/cluster/why.test.ts runs the
// same scenarios against a real kubelet.
const subject = at('pod/web-2');
const withPod = (made: Pod, ...events: readonly Event[]): Observed => changed(healthy(), { pods: [made], events });
const about = (reason: string, message: string, seconds = 20, container = 'db'): Event =>
  event('Pod', 'web-2', reason, message, {
    involvedObject: { fieldPath: `spec.containers{${container}}` },
    lastTimestamp: ago(seconds),
  });
const backingOff = (terminated: object): object => ({
  restartCount: 3,
  state: { waiting: { reason: 'CrashLoopBackOff', message: 'back-off 40s restarting failed container' } },
  lastState: { terminated: { startedAt: ago(22), finishedAt: ago(20), ...terminated } },
});

const NO_ADDRESS = about(
  'FailedCreatePodSandBox',
  `Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "${'a1'.repeat(32)}": plugin type="bridge" failed (add): failed to allocate for range 0: no IP addresses available in range set: 10.244.1.1-10.244.1.254`,
);
const NOT_FOUND = backingOff({
  exitCode: 128,
  reason: 'StartError',
  message:
    'failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: "/misspelt": stat /misspelt: no such file or directory: unknown',
});
const KILLED = backingOff({ exitCode: 137, reason: 'Error' });
const hooked = (part: object): Pod =>
  pod(2, {
    spec: { containers: [{ name: 'db', lifecycle: { postStart: { exec: { command: ['init.sh'] } } } }] },
    ...part,
  });

const FORBIDDEN_SYSCTL = 'forbidden sysctl: "net.core.somaxconn" not allowlisted';
const OVER_LIMIT = 'Pod ephemeral local storage usage exceeds the total limit of containers 1Mi. ';
const removed = (reason: string, message: string, ...seconds: readonly number[]): Observed =>
  changed(healthy(), {
    events: seconds.map((age) =>
      event('Pod', 'web-2', reason, message, { involvedObject: { uid: `gone-${age}` }, lastTimestamp: ago(age) }),
    ),
  });

export const KUBELET_CASES: readonly Case[] = [
  {
    name: 'the subnet has no address for the sandbox',
    subject,
    world: withPod(pod(2, creating(300)), NO_ADDRESS),
    path: ['sandbox-fails'],
    state: 'blocked',
    reason: 'SandboxCreationFailed',
    says: 'node n2 has failed to create the pod\'s sandbox for 5m (FailedCreatePodSandBox): failed to setup network for sandbox: plugin type="bridge" failed (add): failed to allocate for range 0: no IP addresses available in range set: 10.244.1.1-10.244.1.254',
  },
  {
    name: 'a sandbox failure is over once the image is pulled',
    subject,
    world: withPod(pod(2, creating(40)), NO_ADDRESS, about('Pulling', 'Pulling image', 10)),
    path: ['not-ready'],
    state: 'waiting',
    reason: 'ContainersNotStarted',
    says: 'container db has not started after 40s',
  },
  {
    name: 'a start error between two attempts',
    subject,
    world: withPod(pod(2, unready(300, NOT_FOUND))),
    path: ['container-not-created'],
    state: 'blocked',
    reason: 'ContainerStartFailed',
    says: 'container db cannot be started (StartError): exec: "/misspelt": stat /misspelt: no such file or directory',
    never: 'crash-loop',
  },
  {
    name: 'a start error of an init container',
    subject,
    world: withPod(
      pod(2, {
        spec: { initContainers: [{ name: 'init' }] },
        status: {
          phase: 'Pending',
          conditions: [],
          containerStatuses: [],
          initContainerStatuses: [status({ ...NOT_FOUND, name: 'init' })],
        },
      }),
    ),
    path: ['container-not-created'],
    state: 'blocked',
    reason: 'ContainerStartFailed',
    says: 'container init cannot be started (StartError): exec: "/misspelt": stat /misspelt: no such file or directory',
    never: 'init-container',
  },
  {
    name: 'a postStart hook fails',
    subject,
    world: withPod(hooked(unready(300, KILLED)), about('FailedPostStartHook', 'PostStartHook failed')),
    path: ['post-start-hook'],
    state: 'blocked',
    reason: 'PostStartHookFailed',
    says: 'the postStart hook of db (exec init.sh) fails, so the kubelet kills the container',
    never: 'crash-loop',
  },
  {
    name: 'a postStart hook failed in an earlier run only',
    subject,
    world: withPod(hooked(unready(300, KILLED)), about('FailedPostStartHook', 'PostStartHook failed', 200)),
    path: ['crash-loop'],
    state: 'blocked',
    reason: 'ContainerCrashes',
    says: 'container db crashes (exit code 137, SIGKILL); 3 restarts in 24h, now in CrashLoopBackOff; its postStart hook failed 3m20s ago',
    never: 'post-start-hook',
  },
  {
    name: 'a postStart hook hangs',
    subject,
    world: withPod(hooked(creating(300)), about('Started', 'Started container db', 290)),
    path: ['post-start-hook'],
    state: 'blocked',
    reason: 'PostStartHookHangs',
    says: 'the postStart hook of db (exec init.sh) has not returned after 4m50s',
  },
  {
    name: 'a member that is Ready now is evicted repeatedly',
    subject: at('sts/web'),
    world: removed('Evicted', OVER_LIMIT, 10, 25, 40),
    path: ['evicted-repeatedly'],
    state: 'blocked',
    reason: 'PodEvicted',
    says: 'web-2 was evicted by its kubelet 3 times, most recently 10s ago: Pod ephemeral local storage usage exceeds the total limit of containers 1Mi',
  },
  {
    name: 'evictions that have stopped',
    subject: at('sts/web'),
    world: removed('Evicted', OVER_LIMIT, 1200, 1215),
    path: ['evicted-repeatedly'],
    state: 'warned',
    reason: 'PodEvicted',
    says: 'web-2 was evicted by its kubelet 2 times, most recently 20m ago: Pod ephemeral local storage usage exceeds the total limit of containers 1Mi',
  },
  {
    name: 'evictions under an earlier template do not count',
    subject: at('sts/web'),
    world: changed(removed('Evicted', OVER_LIMIT, 10, 25, 40), {
      statefulSets: [set({ status: { currentRevision: NEW, updateRevision: NEW } })],
      pods: [0, 1, 2].map((ordinal) => pod(ordinal, { metadata: { labels: { 'controller-revision-hash': NEW } } })),
      revisions: [revision(NEW, 2, 15)],
    }),
    path: ['evicted-repeatedly'],
    state: 'fine',
    reason: 'PodEvicted',
    says: 'web-2 was evicted by its kubelet 10s ago: Pod ephemeral local storage usage exceeds the total limit of containers 1Mi',
  },
  {
    name: 'a member that its kubelet rejects in a loop',
    subject: at('sts/web'),
    world: changed(removed('SysctlForbidden', FORBIDDEN_SYSCTL, 1, 2), {}, ['web-2']),
    path: ['evicted-repeatedly'],
    state: 'blocked',
    reason: 'PodRejectedByNode',
    says: 'web-2 was rejected by its kubelet (SysctlForbidden) 2 times, most recently 1s ago: forbidden sysctl: "net.core.somaxconn" not allowlisted',
  },
  {
    name: 'rejections are over once the member runs',
    subject: at('sts/web'),
    world: removed('SysctlForbidden', FORBIDDEN_SYSCTL, 1, 2),
    path: ['evicted-repeatedly'],
    state: 'warned',
    reason: 'PodRejectedByNode',
    says: 'web-2 was rejected by its kubelet (SysctlForbidden) 2 times, most recently 1s ago: forbidden sysctl: "net.core.somaxconn" not allowlisted',
  },
];
