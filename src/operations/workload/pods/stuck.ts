import { STARTING } from '../../base/facts/pod-facts.ts';
import type { Pod } from '../../base/observed.ts';

/**
 * `failed`: waiting is pointless. `blocked`: the pod can start only if something else changes. `starting`: the pod may
 * just be slow.
 */
export interface PodState {
  readonly state: 'failed' | 'blocked' | 'starting';
  readonly reason: string;
  /** The name of the container whose log may explain the pod's state. */
  readonly container?: string;
}

/**
 * The restart count that indicates a crash loop. Fewer restarts do not, because some databases exit once or twice while
 * they wait for a peer. The third restart comes about 30 s after the first start.
 */
const CRASH_LOOP_RESTARTS = 3;
const ORDINARY_WAITS = [...STARTING, 'CrashLoopBackOff'];

/** An event about a pod or one of its claims. */
export interface PodEvent {
  readonly reason: string;
  readonly message: string;
  readonly count: number;
  /** Which object the event is about. `clone`: an unbound claim that has a data source. */
  readonly about: 'pod' | 'claim' | 'clone';
}

/** The gRPC codes in a CSI driver's error message. `UNFINISHED`: it is still working. `FINAL`: it failed for good. */
const UNFINISHED = /code = (Aborted|DeadlineExceeded)\b/;
const FINAL =
  /code = (InvalidArgument|NotFound|OutOfRange|PermissionDenied|ResourceExhausted|Unauthenticated|Unimplemented)\b/;

/**
 * Whether the events show that a volume is still being provisioned. `ProvisioningFailed` does not always mean failure:
 * CSI drivers such as CephFS report it until a clone is complete.
 */
function isProvisioning(events: readonly PodEvent[]): boolean {
  const failures = events.filter(({ reason }) => reason === 'ProvisioningFailed');
  if (failures.length === 0) return events.some(({ reason }) => reason === 'Provisioning');
  return failures.every(({ message, about }) => (about === 'clone' ? !FINAL.test(message) : UNFINISHED.test(message)));
}

/** Mount and attachment errors that only mean slowness, or that another node has yet to release the volume. */
const SLOW = /Multi-Attach|timed out waiting|context deadline exceeded/;
/** No event reports a successful mount, so a failure counts only if it repeats. */
const MOUNT_ATTEMPTS = 3;

/** Whether a pod has a node, and none of its containers has been created. */
export const awaitsContainers = ({ spec, status }: Pod): boolean =>
  spec.nodeName !== undefined &&
  [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].every(
    ({ state, restartCount }) => state?.waiting !== undefined && !restartCount,
  );

function mountFailure(events: readonly PodEvent[]): string | undefined {
  const has = (wanted: string): boolean => events.some(({ reason }) => reason === wanted);
  // The kubelet pulls images only after it has mounted all volumes.
  if (has('Pulling') || has('Pulled')) return undefined;
  return events
    .filter(
      ({ reason }) => reason === 'FailedMount' || (reason === 'FailedAttachVolume' && !has('SuccessfulAttachVolume')),
    )
    .find(({ message, count }) => count >= MOUNT_ATTEMPTS && !SLOW.test(message) && !UNFINISHED.test(message))?.message;
}

export function stateOf(pod: Pod | null, events: readonly PodEvent[]): PodState {
  if (pod === null) return { state: 'blocked', reason: 'the pod has not been created' };
  const { phase, message, conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status;
  if (phase === 'Failed' || phase === 'Succeeded') return { state: 'failed', reason: message ?? 'the pod has ended' };
  const containers = [...initContainerStatuses, ...containerStatuses];
  const crashing = containers.find(
    ({ ready, restartCount, state }) =>
      !ready && !state?.running && state?.terminated?.exitCode !== 0 && restartCount >= CRASH_LOOP_RESTARTS,
  );
  if (crashing !== undefined)
    return { state: 'failed', reason: `container ${crashing.name} is in a crash loop`, container: crashing.name };
  if (pod.spec.nodeName === undefined) {
    if (events.some(({ reason }) => reason === 'TriggeredScaleUp' || reason === 'Nominated'))
      return { state: 'starting', reason: 'a node is being added' };
    if (isProvisioning(events)) return { state: 'starting', reason: 'its volume is being provisioned' };
    const scheduled = conditions.find(({ type }) => type === 'PodScheduled');
    return { state: 'blocked', reason: scheduled?.message ?? 'the pod is not scheduled' };
  }
  const waiting = containers.find(
    ({ state }) => state?.waiting?.reason && !ORDINARY_WAITS.includes(state.waiting.reason),
  );
  if (waiting !== undefined) {
    const { reason, message } = waiting.state!.waiting!;
    return { state: 'blocked', reason: `container ${waiting.name}: ${[reason, message].filter(Boolean).join(': ')}` };
  }
  const failure = awaitsContainers(pod) ? mountFailure(events) : undefined;
  if (failure !== undefined) return { state: 'blocked', reason: failure };
  const running = containers.find(({ state, ready }) => state?.running && !ready);
  return {
    state: 'starting',
    reason: running ? `container ${running.name} is not ready yet` : 'its containers are starting',
  };
}
