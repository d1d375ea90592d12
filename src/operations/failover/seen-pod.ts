// Reduces a member's pod and node to the facts that a survey needs.
import { parseTime } from '../../base/time.ts';
import { isUnreachable, ZONE_LABEL } from '../base/facts/node-facts.ts';
import { conditionOf, containersOf, isReady, revisionLabel } from '../base/facts/pod-facts.ts';
import type { ContainerStatus, Pod } from '../base/observed.ts';
import type { PlacedMember } from './database.ts';
import type { SeenPod } from './survey.ts';

function stateOf({ pod, container }: PlacedMember, now: number): SeenPod['state'] {
  if (parseTime(pod!.metadata.deletionTimestamp) > now) return 'stopping';
  if (conditionOf(pod!, 'PodScheduled')?.reason === 'Unschedulable') return 'unschedulable';
  const { status } = containersOf(pod!).find((each) => each.spec.name === container?.name) ?? {};
  return status?.state?.running === undefined ? 'starting' : 'running';
}

/** A pod's status has its last two containers, and the time at which it stopped being Ready. */
function lastReadyStart(pod: Pod, status: ContainerStatus | undefined): number | undefined {
  const { state, lastState, restartCount = 0 } = status ?? {};
  const readyUntil = isReady(pod) ? Number.POSITIVE_INFINITY : parseTime(conditionOf(pod, 'Ready')?.lastTransitionTime);
  const newestFirst = [state?.running ?? state?.terminated, lastState?.terminated].flatMap((each) => each ?? []);
  // A container that could not be started has a start time in 1970.
  const wasReady = (at: number): boolean => at >= parseTime(pod.status.startTime) && at < readyUntil;
  const age = newestFirst.map(({ startedAt }) => parseTime(startedAt)).findIndex(wasReady);
  return age < 0 ? undefined : restartCount - age;
}

export function seenPod(member: PlacedMember, now: number): SeenPod | null {
  const { pod, node, container } = member;
  if (pod === null) return null;
  const status = pod.status.containerStatuses?.find(({ name }) => name === container?.name);
  return {
    uid: pod.metadata.uid ?? '',
    revision: revisionLabel(pod),
    node: pod.spec.nodeName,
    zone: node?.metadata.labels?.[ZONE_LABEL],
    address: pod.status.podIP,
    state: stateOf(member, now),
    restarts: status?.restartCount ?? 0,
    hasStarted: (status?.state?.running ?? status?.state?.terminated ?? status?.lastState?.terminated) !== undefined,
    startedAt: parseTime(pod.status.startTime),
    isReady: isReady(pod),
    lastReadyStart: lastReadyStart(pod, status),
    hasReadinessProbe: container?.readinessProbe !== undefined,
    isNodeLost: node !== null && isUnreachable(node),
  };
}
