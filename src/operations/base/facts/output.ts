import type { Pod } from '../observed.ts';
import type { World } from '../world.ts';
import { lastExit } from './exits.ts';
import type { ContainerView } from './pod-facts.ts';

/** How many lines at the end of a log count as a container's last output. */
export const LOG_TAIL_LINES = 20;

/**
 * A container's termination message and the end of each log that was read. Secrets in this text are not masked, so pass
 * the text through `World.quote` before showing it.
 */
export function lastOutput({ metadata }: Pod, { spec, status }: ContainerView, world: World): readonly string[] {
  const logs = (world.observed.logs ?? []).filter(
    ({ namespace, pod, container }) =>
      namespace === metadata.namespace && pod === metadata.name && container === spec.name,
  );
  return [(status && lastExit(status)?.message) ?? '', ...logs.map((log) => ('text' in log ? log.text : ''))]
    .flatMap((text) => text.trimEnd().split('\n').slice(-LOG_TAIL_LINES))
    .filter((line) => line !== '');
}
