// Reads the record of an unfinished upgrade from a StatefulSet, and edits the containers in its pod template.

import { parsedObject } from '../../../base/json.ts';
import { withPod } from '../../backup/restore/isolation.ts';
import { type Rollout, UPGRADE_ANNOTATION, unfinishedUpgrade } from '../../base/facts/unfinished-upgrade.ts';
import type { Container, StatefulSet } from '../../base/observed.ts';

export interface RolloutRecord extends Rollout {
  /** True if a run that gave up has restored the update strategy. The final steps may still be due. */
  readonly isReleased?: boolean | undefined;
}

/** The record of an unfinished upgrade, with the user's update strategy. */
export function recordOn(set: StatefulSet): RolloutRecord | undefined {
  const found = parsedObject<RolloutRecord>(set.metadata.annotations?.[UPGRADE_ANNOTATION] ?? '');
  if (!found?.isReleased || !found.from || !found.to) return unfinishedUpgrade(set);
  return { ...(found as RolloutRecord), strategy: set.spec.updateStrategy ?? {} };
}

/** The record of an unfinished upgrade from or to `image`, which is the image in the pod template. */
export function rolloutOf(set: StatefulSet, image: string): RolloutRecord | undefined {
  const found = recordOn(set);
  return found && [found.from?.image, found.to.image].includes(image) ? found : undefined;
}

export function withContainers(set: StatefulSet, edit: (container: Container) => Container): StatefulSet {
  const { spec } = set.spec.template;
  const { containers, initContainers } = spec;
  return withPod(set, {
    ...spec,
    containers: containers.map(edit),
    ...(initContainers && { initContainers: initContainers.map(edit) }),
  });
}

export const withImage = (set: StatefulSet, from: string, image: string): StatefulSet =>
  withContainers(set, (each) => (each.image === from ? { ...each, image } : each));
