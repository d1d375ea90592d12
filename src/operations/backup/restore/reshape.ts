// Changes to a backup's manifests that the user asks for.
import { VOLUME_LAYOUT, type VolumeLayout } from '../../../api/shared/volume-layout.ts';
import { parseQuantity } from '../../../base/quantity.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { isWorkload } from '../../workload/workload.ts';

/** Changes each claim and claim template. `volume` is the name of the claim's volume in the pod spec. */
export function withClaims(
  objects: readonly KubeObject[],
  change: (claim: KubeObject, volume: string) => KubeObject,
): readonly KubeObject[] {
  const volumes = volumesOf(objects.find(isWorkload) as unknown as StatefulSet, '');
  return objects.map((object) => {
    const { kind, metadata, spec } = object;
    if (kind === 'PersistentVolumeClaim')
      return change(
        object,
        volumes.find((each) => each.persistentVolumeClaim?.claimName === metadata.name)?.name ?? '',
      );
    if (kind !== 'StatefulSet') return object;
    const volumeClaimTemplates = spec.volumeClaimTemplates?.map((each: KubeObject) =>
      change(each, each.metadata.name ?? ''),
    );
    return { ...object, spec: { ...spec, volumeClaimTemplates } };
  });
}

/** Moves all claims to this StorageClass, and drops their former classes from the manifests. */
export const inClass = (objects: readonly KubeObject[], storageClass: KubeObject): readonly KubeObject[] => [
  storageClass,
  ...withClaims(
    objects.filter(({ kind }) => kind !== 'StorageClass'),
    (claim) => ({ ...claim, spec: { ...claim.spec, storageClassName: storageClass.metadata.name } }),
  ),
];

/** Annotates all claims with the volume layout that Perdure's provisioner should use. Other provisioners ignore it. */
export const withLayout = (objects: readonly KubeObject[], layout: VolumeLayout): readonly KubeObject[] =>
  withClaims(objects, ({ metadata, ...claim }) => ({
    ...claim,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [VOLUME_LAYOUT]: layout } },
  }));

/** Whether the pods have no fsGroup and no container that may be root, and so cannot write to a new disk. */
export function isLockedOutOfDisks({ spec }: StatefulSet): boolean {
  const { securityContext: pod, containers, initContainers = [] } = spec.template.spec;
  const mayBeRoot = [...initContainers, ...containers].some(({ securityContext: own }) => {
    const user = own?.runAsUser ?? pod?.runAsUser;
    return user === undefined ? !(own?.runAsNonRoot ?? pod?.runAsNonRoot) : user === 0;
  });
  return !mayBeRoot && pod?.fsGroup === undefined;
}

/**
 * The default layout in a test. The source of a pod that cannot write to a new disk may have had open volumes. Its test
 * gets the cluster's own layout, as a real restore would.
 */
export const testLayoutOf = (objects: readonly KubeObject[]): VolumeLayout | undefined =>
  isLockedOutOfDisks(objects.find(isWorkload) as unknown as StatefulSet) ? undefined : 'disk';

/** Sizes keyed by volume name. The key `*` applies to all other volumes. */
export type Sizes = Readonly<Record<string, string>>;

export const sizeFor = (sizes: Sizes, volume: string): string | undefined => sizes[volume] ?? sizes['*'];

export function resized(objects: readonly KubeObject[], sizes: Sizes): readonly KubeObject[] {
  const known = ['*'];
  const result = withClaims(objects, (claim, volume) => {
    known.push(volume);
    const storage = sizeFor(sizes, volume);
    const resources = { requests: { storage } };
    return storage === undefined ? claim : { ...claim, spec: { ...claim.spec, resources } };
  });
  for (const [volume, size] of Object.entries(sizes)) {
    if (!known.includes(volume))
      throw new OperationError(`--size: there is no claim ${volume}. The backup has ${listed(known.slice(1), 10)}`);
    try {
      parseQuantity(size);
    } catch {
      throw new OperationError(`--size must be a quantity such as 20Gi, not "${size}"`);
    }
  }
  return result;
}
