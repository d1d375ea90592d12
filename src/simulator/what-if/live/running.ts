import { isReady } from '../../../api/shared/pod-state.ts';
import { parseTime } from '../../../base/time.ts';
import type { PodView } from '../../../node/runtimes/runtime.ts';
import { behaviourOf, SIMULATE } from '../../../node/runtimes/simulated.ts';
import { isCrashing } from '../../../operations/base/facts/member-state.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { World } from '../../world/world.ts';
import { CRASHING, NEVER_READY, type PodBehavior, pullFails, REVISION } from '../pod-behavior.ts';

/** For this long after its start, an unready pod is assumed to be still starting. */
const STARTING_MS = 120_000;
const PULL_FAILED = ['ErrImagePull', 'ImagePullBackOff', 'InvalidImageName'];

interface ContainerStatus {
  readonly name: string;
  readonly restartCount?: number;
  readonly state?: { readonly waiting?: { readonly reason?: string; readonly message?: string } };
}

const statusesOf = (pod: KubeObject): readonly ContainerStatus[] => pod.status?.containerStatuses ?? [];

/** Annotations that reproduce the failure in the pod's status. Null if the pod is healthy or has only just started. */
function misconductOf(pod: KubeObject, nowMs: number): Readonly<Record<string, string>> | null {
  if (isReady(pod) || !pod.spec?.nodeName) return null;
  const waiting = statusesOf(pod).flatMap(({ state }) => (state?.waiting === undefined ? [] : [state.waiting]));
  const pull = waiting.find(({ reason = '' }) => PULL_FAILED.includes(reason));
  if (pull !== undefined) return pullFails(pull.message ?? 'the image could not be pulled');
  if (isCrashing(pod)) return CRASHING;
  const startedMs = parseTime(pod.status?.startTime);
  return pod.status?.phase === 'Running' && nowMs - startedMs > STARTING_MS ? NEVER_READY : null;
}

/**
 * If a pod is failing in the source cluster, makes its simulated copy fail in the same way until it is recreated at
 * another revision.
 */
export function learn(podBehavior: PodBehavior, pod: KubeObject, nowMs: number): void {
  const match = /^(.+)-(\d+)$/.exec(pod.metadata.name ?? '');
  const annotations = misconductOf(pod, nowMs);
  if (annotations === null || match === null) return;
  const set = `${pod.metadata.namespace}/${match[1]}`;
  const revision = pod.metadata.labels?.[REVISION] ?? '';
  podBehavior.misbehave({ set, ordinal: Number(match[2]), of: { revision }, annotations });
}

/**
 * Whether the pod's containers are running in the source cluster. If so, the caller must `start` them in the
 * simulation, so that the simulated kubelet finds them already running.
 */
export const runs = (pod: KubeObject): boolean => pod.status?.phase === 'Running' && !isCrashing(pod);

/**
 * Starts the simulated containers of a pod that is running in the source cluster. Resolves once they have had time to
 * become ready.
 */
export async function start(world: World, podBehavior: PodBehavior, pod: KubeObject): Promise<void> {
  const machine = world.machines.get(pod.spec?.nodeName ?? '');
  const { uid = '', name = '', namespace = '' } = pod.metadata;
  if (machine === undefined || !machine.on) return;
  const { runtime } = machine;
  const view = withoutWaits(pod);
  await runtime.createSandbox({
    uid,
    namespace,
    name,
    node: machine.name,
    hostname: name,
    hostNetwork: pod.spec?.hostNetwork === true,
    directory: '',
    dns: { nameservers: [], searches: [], options: [] },
    pod: view,
  });
  const restarts = new Map(statusesOf(pod).map((status) => [status.name, status.restartCount ?? 0]));
  const containers: readonly { name: string; image: string }[] = [
    ...(pod.spec?.initContainers ?? []),
    ...(pod.spec?.containers ?? []),
  ];
  for (const container of containers) {
    await runtime.startContainer({
      podUid: uid,
      name: container.name,
      attempt: restarts.get(container.name) ?? 0,
      image: await runtime.pullImage(container.image, 'IfNotPresent'),
      command: [],
      args: [],
      env: [],
      mounts: [],
      supplementalGroups: [],
      readOnlyRoot: false,
      privileged: false,
      tty: false,
      stdin: false,
      limits: {},
      logPath: '',
      terminationLogPath: '',
      terminationMessagePath: '',
    });
  }
  await new Promise<void>((resolve) => void world.clock.setTimer(readyAfterMs(podBehavior, view), resolve));
}

function readyAfterMs(podBehavior: PodBehavior, pod: PodView): number {
  const annotations = { ...pod.metadata.annotations, ...podBehavior.annotations(pod) };
  const withBehavior = { ...pod, metadata: { ...pod.metadata, annotations } };
  const containers: readonly { name: string }[] = pod.spec?.containers ?? [];
  return Math.max(0, ...containers.map(({ name }) => behaviourOf(withBehavior, name, false).readyAfter));
}

/** Makes init containers finish immediately: they already completed in the source cluster. */
function withoutWaits(pod: KubeObject): PodView {
  const initContainers = (pod.spec?.initContainers ?? []).map(
    ({ command: _c, args: _a, ...container }: { command?: unknown; args?: unknown }) => container,
  );
  const annotations = { ...pod.metadata.annotations, [`${SIMULATE}init-duration`]: '0s' };
  return { ...pod, metadata: { ...pod.metadata, annotations }, spec: { ...pod.spec, initContainers } };
}
