// Reads the record that `perdure upgrade` keeps on a StatefulSet until all members are upgraded.
import { parsedObject } from '../../../base/json.ts';
import { perdure } from '../commands.ts';
import { type Fix, fix } from '../finding.ts';
import type { StatefulSet } from '../observed.ts';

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

/** The record of an unfinished upgrade, whatever image the pod template has now. */
export function unfinishedUpgrade({ metadata, spec }: StatefulSet): Rollout | undefined {
  // If the strategy is no longer OnDelete, another client has taken over the rollout.
  if (spec.updateStrategy?.type !== 'OnDelete') return undefined;
  const found = parsedObject<Rollout>(metadata.annotations?.[UPGRADE_ANNOTATION] ?? '') as Rollout | null;
  return typeof found?.to?.image === 'string' ? found : undefined;
}

/** How to end an unfinished upgrade. Undefined if there is none, or another client has changed the image since. */
export function waysToEndUpgrade(set: StatefulSet): readonly Fix[] | undefined {
  const { namespace = '', name } = set.metadata;
  const { from, to } = unfinishedUpgrade(set) ?? {};
  const images = set.spec.template.spec.containers.map(({ image }) => image);
  if (!from || !to || !images.some((image) => image === from.image || image === to.image)) return undefined;
  const upgrade = (image: string): string => perdure(namespace, 'upgrade', `sts/${name}`, '--image', image);
  return [
    fix('finish the interrupted perdure upgrade, which restores the update strategy', upgrade(to.image)),
    fix('go back, if the former image can still read the data', upgrade(from.image)),
  ];
}
