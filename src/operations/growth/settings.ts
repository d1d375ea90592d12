// The annotations with which a StatefulSet opts in to automatic PVC expansion. Users can edit all of them, so their
// values are always validated.
import { compareQuantity, quantityValue } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';

const RESIZE_ANNOTATION = 'perdure.dev/resize';
export const REQUEST_ANNOTATION = 'perdure.dev/resize-to';
export const REQUESTER_ANNOTATION = 'perdure.dev/resize-by';
export const LIMIT_ANNOTATION = 'perdure.dev/grow-limit';
export const THRESHOLD_ANNOTATION = 'perdure.dev/grow-at';

/** Starts a value of `RESIZE_ANNOTATION` that lists former sizes, as in `was:data=10Gi,data=20Gi`. */
const FORMER = 'was:';
const ENTRY = /^(.+)=(\d{1,19}(?:\.\d{1,9})?(?:[KMGTP]i|[mkMGTP]|e\d{1,2})?)$/;

/** The name of a ConfigMap in the controller's namespace. It lists the StatefulSets that are being recreated. */
export const RECREATING = 'perdure-recreating';

/** Keyed by volumeClaimTemplate name. */
export type Sizes = ReadonlyMap<string, string>;

export const claimTemplates = (set: KubeObject): readonly KubeObject[] => set.spec?.volumeClaimTemplates ?? [];

const settingOf = ({ metadata }: KubeObject): string => metadata.annotations?.[RESIZE_ANNOTATION] ?? '';

export const growsWithManifest = (set: KubeObject): boolean => settingOf(set) === 'true';

/** Whether admission accepts a manifest with another size: any size, or one from before a `perdure resize`. */
export const followsManifest = (set: KubeObject): boolean =>
  growsWithManifest(set) || settingOf(set).startsWith(FORMER);

const formerSizes = (set: KubeObject): readonly string[] =>
  settingOf(set).startsWith(FORMER) ? settingOf(set).slice(FORMER.length).split(',') : [];

export const hadSize = (set: KubeObject, template: string, size: string): boolean =>
  formerSizes(set).some((entry) => {
    const [, name, former] = ENTRY.exec(entry) ?? [];
    return name === template && former !== undefined && compareQuantity(former, size) === 0;
  });

export const isFromHelm = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.['meta.helm.sh/release-name'] !== undefined;

/** Records the present sizes of these templates, which `helm rollback` will send. A value that the user set stays. */
export function rememberingSizes(set: KubeObject, templates: readonly string[]): KubeObject {
  if (!isFromHelm(set) || (settingOf(set) !== '' && formerSizes(set).length === 0)) return set;
  const present = claimTemplates(set)
    .filter(({ metadata }) => templates.includes(metadata.name ?? ''))
    .map(({ metadata, spec }) => `${metadata.name}=${spec.resources.requests.storage}`);
  const value = FORMER + [...new Set([...formerSizes(set), ...present])].join(',');
  return {
    ...set,
    metadata: { ...set.metadata, annotations: { ...set.metadata.annotations, [RESIZE_ANNOTATION]: value } },
  };
}

export const wantsGrowth = (set: KubeObject): boolean =>
  set.metadata.annotations?.[LIMIT_ANNOTATION] !== undefined ||
  (growsWithManifest(set) && set.metadata.annotations?.[REQUEST_ANNOTATION] !== undefined);

export const sizesText = (sizes: Sizes): string => [...sizes].map((entry) => entry.join('=')).join(',');

/** Parses an annotation like `data=20Gi,logs=5Gi`. Null if it is malformed, or names a template that the set lacks. */
export function sizesIn(set: KubeObject, annotation: string): Sizes | null {
  const sizes = new Map<string, string>();
  for (const entry of set.metadata.annotations?.[annotation]?.split(',') ?? []) {
    const [, name = '', size] = ENTRY.exec(entry.trim()) ?? [];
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
