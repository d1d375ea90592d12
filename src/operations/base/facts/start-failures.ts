import { parseTime } from '../../../base/time.ts';
import type { ContainerStatus, Pod } from '../observed.ts';
import type { TimedEvent, World } from '../world.ts';
import { type Exit, lastExit } from './exits.ts';

/**
 * Whether the runtime failed to start the container. Docker reports that as `ContainerCannotRun`, and CRI runtimes
 * report it as `StartError`.
 */
export const neverStarted = ({ reason }: Exit): boolean => reason === 'StartError' || reason === 'ContainerCannotRun';

/** The newest event with this reason about one container of a pod. */
export function containerEvent(pod: Pod, container: string, reason: string, world: World): TimedEvent | undefined {
  const { namespace, name, uid } = pod.metadata;
  return world
    .events('Pod', namespace, name, uid)
    .find((seen) => seen.reason === reason && seen.event.involvedObject.fieldPath?.endsWith(`{${container}}`) === true);
}

/**
 * Returns the FailedPostStartHook event if a postStart hook ended the container's last run. The container's status is
 * not enough to tell: it shows `PostStartHookError` briefly, and then looks like an ordinary kill.
 */
export function failedPostStart(pod: Pod, status: ContainerStatus, world: World): TimedEvent | undefined {
  const event = containerEvent(pod, status.name, 'FailedPostStartHook', world);
  if (event === undefined || status.ready) return undefined;
  const isOlder = event.at < parseTime(lastExit(status)?.startedAt);
  const hasRunSince = parseTime(status.state?.running?.startedAt) > event.at;
  return isOlder || hasRunSince ? undefined : event;
}
