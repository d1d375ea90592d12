// Reads the record of an unfinished upgrade from a StatefulSet, and edits the containers in its pod template.

import { withPod } from '../../backup/restore/isolation.ts';
import { type Rollout, unfinishedUpgrade } from '../../base/facts/unfinished-upgrade.ts';
import type { Container, StatefulSet } from '../../base/observed.ts';

/** The record of an unfinished upgrade from or to `image`, which is the image in the pod template. */
export function rolloutOf(set: StatefulSet, image: string): Rollout | undefined {
  const found = unfinishedUpgrade(set);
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
