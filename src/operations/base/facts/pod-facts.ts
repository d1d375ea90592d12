import { conditionOf, isTerminating } from '../../../api/shared/pod-state.ts';
import { parseTime } from '../../../base/time.ts';
import type { Container, ContainerStatus, PersistentVolumeClaim, Pod } from '../observed.ts';
import type { World } from '../world.ts';

export const REVISION_LABEL = 'controller-revision-hash';
export { conditionOf, isFinished as isDone, isTerminating } from '../../../api/shared/pod-state.ts';

const DEFAULT_GRACE_SECONDS = 30;

export type PodCondition = NonNullable<Pod['status']['conditions']>[number];

export const isReady = (pod: Pod): boolean =>
  pod.status.phase === 'Running' && conditionOf(pod, 'Ready')?.status === 'True';

/** Milliseconds since the pod stopped being Ready, or since its creation if it has never been Ready. */
export function unreadyFor(pod: Pod, world: World): number {
  const since = parseTime(conditionOf(pod, 'Ready')?.lastTransitionTime);
  return Number.isNaN(since) ? world.age(pod) : world.now - since;
}

/** Ready for at least `minReadySeconds` and not terminating. */
export function isAvailable(pod: Pod, minReadySeconds: number, now: number): boolean {
  if (!isReady(pod) || isTerminating(pod)) return false;
  if (minReadySeconds === 0) return true;
  return parseTime(conditionOf(pod, 'Ready')?.lastTransitionTime) + minReadySeconds * 1000 <= now;
}

export const revisionLabel = (pod: Pod): string => pod.metadata.labels?.[REVISION_LABEL] ?? '';

export const graceSeconds = (pod: Pod): number => pod.spec.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS;

/** When the pod's deletion was requested. `deletionTimestamp` is later: it marks the end of the grace period. */
export function deletionRequestedAt(pod: Pod): number {
  return parseTime(pod.metadata.deletionTimestamp) - (pod.metadata.deletionGracePeriodSeconds ?? 0) * 1000;
}

export interface ContainerView {
  readonly spec: Container;
  readonly status: ContainerStatus | undefined;
  readonly init: boolean;
}

/** Containers with their status, init containers first. */
export function containersOf(pod: Pod): readonly ContainerView[] {
  const view = (statuses: readonly ContainerStatus[] | undefined, init: boolean) => (spec: Container) => ({
    spec,
    status: statuses?.find(({ name }) => name === spec.name),
    init,
  });
  return [
    ...(pod.spec.initContainers ?? []).map(view(pod.status.initContainerStatuses, true)),
    ...pod.spec.containers.map(view(pod.status.containerStatuses, false)),
  ];
}

type Volume = NonNullable<Pod['spec']['volumes']>[number];

/** The name of the claim behind one of a pod's volumes, if there is one. */
export const claimOfVolume = (pod: Pod, { name, persistentVolumeClaim, ephemeral }: Volume): string | undefined =>
  persistentVolumeClaim?.claimName ?? (ephemeral === undefined ? undefined : `${pod.metadata.name}-${name}`);

export const claimNames = (pod: Pod): readonly string[] =>
  (pod.spec.volumes ?? []).flatMap((volume) => claimOfVolume(pod, volume) ?? []);

/** Returns a pod's claims, omitting any that do not exist. */
export const claimsOf = (pod: Pod, world: World): readonly PersistentVolumeClaim[] =>
  claimNames(pod).flatMap((name) => world.claim(pod.metadata.namespace ?? '', name) ?? []);

/** A container's command, arguments and literal variable values. */
export const wordsOf = ({ command = [], args = [], env = [] }: Container): readonly string[] => [
  ...command,
  ...args,
  ...env.map(({ value = '' }) => value),
];

/** Waiting reasons during a normal start. */
export const STARTING: readonly string[] = ['ContainerCreating', 'PodInitializing'];

/** The reason why one of the pod's containers cannot start, such as `ImagePullBackOff`. */
export const startFailureOf = (pod: Pod): string | undefined =>
  containersOf(pod)
    .flatMap(({ status }) => status?.state?.waiting?.reason ?? [])
    .find((reason) => !STARTING.includes(reason));
