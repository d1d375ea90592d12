// The annotation that says which other sizes admission accepts in a StatefulSet's volumeClaimTemplates.
import { compareQuantity } from '../../../base/quantity.ts';
import type { KubeObject } from '../../../schema/object.ts';

const RESIZE_ANNOTATION = 'perdure.dev/resize';
/** Starts a value of `RESIZE_ANNOTATION` that lists former sizes, as in `was:data=10Gi,data=20Gi`. */
const FORMER = 'was:';
export const SIZE_ENTRY = /^(.+)=(\d{1,19}(?:\.\d{1,9})?(?:[KMGTP]i|[mkMGTP]|e\d{1,2})?)$/;

const settingOf = ({ metadata }: KubeObject): string => metadata.annotations?.[RESIZE_ANNOTATION] ?? '';

export const growsWithManifest = (set: KubeObject): boolean => settingOf(set) === 'true';

/** Whether admission accepts a manifest with another size: any size, or one from before a `perdure resize`. */
export const followsManifest = (set: KubeObject): boolean =>
  growsWithManifest(set) || settingOf(set).startsWith(FORMER);

const formerSizes = (set: KubeObject): readonly string[] =>
  settingOf(set).startsWith(FORMER) ? settingOf(set).slice(FORMER.length).split(',') : [];

export const hadSize = (set: KubeObject, template: string, size: string): boolean =>
  formerSizes(set).some((entry) => {
    const [, name, former] = SIZE_ENTRY.exec(entry) ?? [];
    return name === template && former !== undefined && compareQuantity(former, size) === 0;
  });

const isFromHelm = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.['meta.helm.sh/release-name'] !== undefined;

/** Records the present sizes of these templates, which `helm rollback` will send. A value that the user set stays. */
export function rememberingSizes(set: KubeObject, templates: readonly string[]): KubeObject {
  if (!isFromHelm(set) || (settingOf(set) !== '' && formerSizes(set).length === 0)) return set;
  const present = (set.spec.volumeClaimTemplates as readonly KubeObject[])
    .filter(({ metadata }) => templates.includes(metadata.name ?? ''))
    .map(({ metadata, spec }) => `${metadata.name}=${spec.resources.requests.storage}`);
  const value = FORMER + [...new Set([...formerSizes(set), ...present])].join(',');
  return {
    ...set,
    metadata: { ...set.metadata, annotations: { ...set.metadata.annotations, [RESIZE_ANNOTATION]: value } },
  };
}
