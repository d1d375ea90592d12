import { parseTime } from '../../../base/time.ts';
import type { Pod } from '../observed.ts';
import type { TimedEvent, World } from '../world.ts';
import { lastExit } from './exits.ts';
import { containersOf } from './pod-facts.ts';

/**
 * Returns the kubelet's latest event about a failed mount. Returns undefined if one of the pod's containers has run
 * since that event.
 */
export function failedMount(pod: Pod, world: World): TimedEvent | undefined {
  const statuses = containersOf(pod).flatMap(({ status }) => status ?? []);
  if (statuses.some(({ state }) => state?.running !== undefined)) return undefined;
  const ended = statuses.map((status) => parseTime(lastExit(status)?.finishedAt)).filter((time) => !Number.isNaN(time));
  const { namespace = '', name = '', uid } = pod.metadata;
  return world
    .events('Pod', namespace, name, uid)
    .find(
      ({ reason, message, at }) =>
        (reason === 'FailedMount' || reason === 'FailedMapVolume') &&
        ended.every((time) => at >= time) &&
        !/(configmaps?|secrets?) "[^"]+" not found|non-existent/i.test(message),
    );
}
