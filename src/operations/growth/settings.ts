// The annotations with which a StatefulSet opts in to automatic PVC expansion. Users can edit all of them, so their
// values are always validated.
import { quantityValue } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import { growsWithManifest, SIZE_ENTRY } from '../changes/set/accepted-sizes.ts';

export { followsManifest, growsWithManifest, hadSize } from '../changes/set/accepted-sizes.ts';

export const REQUEST_ANNOTATION = 'perdure.dev/resize-to';
export const REQUESTER_ANNOTATION = 'perdure.dev/resize-by';
export const LIMIT_ANNOTATION = 'perdure.dev/grow-limit';
export const THRESHOLD_ANNOTATION = 'perdure.dev/grow-at';

/** The name of a ConfigMap in the controller's namespace. It lists the StatefulSets that are being recreated. */
export const RECREATING = 'perdure-recreating';

/** Keyed by volumeClaimTemplate name. */
export type Sizes = ReadonlyMap<string, string>;

export const claimTemplates = (set: KubeObject): readonly KubeObject[] => set.spec?.volumeClaimTemplates ?? [];

export const wantsGrowth = (set: KubeObject): boolean =>
  set.metadata.annotations?.[LIMIT_ANNOTATION] !== undefined ||
  (growsWithManifest(set) && set.metadata.annotations?.[REQUEST_ANNOTATION] !== undefined);

export const sizesText = (sizes: Sizes): string => [...sizes].map((entry) => entry.join('=')).join(',');

/** Parses an annotation like `data=20Gi,logs=5Gi`. Null if it is malformed, or names a template that the set lacks. */
export function sizesIn(set: KubeObject, annotation: string): Sizes | null {
  const sizes = new Map<string, string>();
  for (const entry of set.metadata.annotations?.[annotation]?.split(',') ?? []) {
    const [, name = '', size] = SIZE_ENTRY.exec(entry.trim()) ?? [];
    if (!size || quantityValue(size) === 0 || !claimTemplates(set).some(({ metadata }) => metadata.name === name))
      return null;
    sizes.set(name, size);
  }
  return sizes;
}

/** The usage threshold, in percent. Null if the annotation is malformed. */
export function thresholdOf({ metadata }: KubeObject): number | null {
  const text = metadata.annotations?.[THRESHOLD_ANNOTATION] ?? '80%';
  return /^[1-9]\d%$/.test(text) ? Number.parseInt(text, 10) : null;
}
