// Reads the record of an unfinished upgrade from a StatefulSet, and edits the containers in its pod template.
import { parsedObject } from '../../../base/json.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { withPod } from '../../backup/restore/isolation.ts';
import type { Container, StatefulSet } from '../../base/observed.ts';

/** Marks a StatefulSet whose members are being upgraded. The value is a `Rollout`. */
export const UPGRADE_ANNOTATION = 'perdure.dev/upgrade';

/**
 * The record of an unfinished upgrade. It is stored in users' clusters, so later Perdure releases must be able to read
 * it.
 */
export interface Rollout {
  readonly from: { readonly image: string; readonly version: string };
  readonly to: { readonly image: string; readonly version: string };
  /** The original update strategy, which `OnDelete` replaces during the upgrade. */
  readonly strategy: object;
  readonly backup?: string | undefined;
  /** True if PostgreSQL's indexes must be rebuilt at the end, also when going back. */
  readonly rebuildsIndexes?: boolean;
}

/**
 * Reads the record of an unfinished upgrade from a StatefulSet's annotation. `image` is the image in the pod template.
 * The record is ignored unless it describes an upgrade from or to that image.
 */
export function rolloutOf({ metadata, spec }: KubeObject, image: string): Rollout | undefined {
  // If the strategy is no longer OnDelete, another client has taken over the rollout.
  if (spec.updateStrategy?.type !== 'OnDelete') return undefined;
  const found = parsedObject<Rollout>(metadata.annotations?.[UPGRADE_ANNOTATION] ?? '') as Rollout | null;
  return found && [found.from?.image, found.to?.image].includes(image) ? found : undefined;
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
