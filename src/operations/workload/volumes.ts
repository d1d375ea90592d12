import type { Pod, StatefulSet } from '../base/observed.ts';

export type Volume = NonNullable<Pod['spec']['volumes']>[number];

/**
 * - `template`: a claim from a volumeClaimTemplate.
 * - `claim`: a claim that the pod template refers to by name.
 * - `scratch`: a volume that lives as long as the pod.
 * - `api`: a volume filled from API objects.
 * - `external`: any other, such as hostPath or NFS.
 */
type VolumeKind = 'template' | 'claim' | 'scratch' | 'api' | 'external';

export const templateNames = ({ spec }: StatefulSet): readonly string[] =>
  (spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata?.name ?? '');

/** The field that says what a volume is, such as `emptyDir`. */
export const sourceOf = (volume: Volume): string => Object.keys(volume).find((key) => key !== 'name') ?? 'emptyDir';

export function kindOf(set: StatefulSet, volume: Volume): VolumeKind {
  if (templateNames(set).includes(volume.name)) return 'template';
  const source = sourceOf(volume);
  if (source === 'persistentVolumeClaim') return 'claim';
  if (source === 'emptyDir' || source === 'ephemeral') return 'scratch';
  return ['configMap', 'secret', 'projected', 'downwardAPI', 'image'].includes(source) ? 'api' : 'external';
}

/** The volumes of a member, as the StatefulSet controller gives them to its pod. */
export function volumesOf(set: StatefulSet, member: string): readonly Volume[] {
  const templates = templateNames(set);
  return [
    ...templates.map((name) => ({ name, persistentVolumeClaim: { claimName: `${name}-${member}` } })),
    ...(set.spec.template.spec.volumes ?? []).filter(({ name }) => !templates.includes(name)),
  ];
}

/** The first of a database's places that is on none of these volumes' claims. */
export const offClaims = <Place extends { readonly volume?: string | undefined }>(
  volumes: readonly Volume[] | undefined,
  places: readonly Place[],
): Place | undefined =>
  places.find(({ volume }) => !volumes?.some((each) => each.name === volume && each.persistentVolumeClaim));
