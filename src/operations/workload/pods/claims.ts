import { PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, STORAGE_CLASSES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { PersistentVolumeClaim, Pod } from '../../base/observed.ts';
import { nullIfMissing, readAll } from '../../base/reads.ts';

/**
 * The label that marks a mover pod, which mounts claims to copy their files. Its value is the token that identifies the
 * backup or restore.
 */
export const MOVER_LABEL = 'perdure.dev/mover';

export const claimIn = ({ client }: Context, namespace: string, name = ''): Promise<PersistentVolumeClaim | null> =>
  client.get<PersistentVolumeClaim>({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, name).catch(nullIfMissing);

export const podsIn = ({ client }: Context, namespace: string): Promise<readonly Pod[]> =>
  readAll(client, 'Pod', namespace);

/** The pods that may write to a claim, now or as soon as they start. */
export const usersOf = (claim: string, pods: readonly Pod[]): readonly Pod[] =>
  pods.filter(
    ({ metadata, spec, status }) =>
      metadata.labels?.[MOVER_LABEL] === undefined &&
      status.phase !== 'Succeeded' &&
      status.phase !== 'Failed' &&
      spec.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim),
  );

/**
 * Tries to set the reclaim policy of a temporary claim's volume to Delete. The volume is then deleted with the claim,
 * even if the StorageClass says Retain. Returns false if the volume may still be left behind.
 */
export async function deleteVolumeWith({ client }: Context, { metadata, spec }: KubeObject): Promise<boolean> {
  // Change only a volume that was provisioned for this claim.
  if (!spec.volumeName?.endsWith(`-${metadata.uid}`)) return true;
  const patch = { spec: { persistentVolumeReclaimPolicy: 'Delete' } };
  // A user may be allowed only to read the volume, or only its class.
  const volume = await client
    .patch<KubeObject>(PERSISTENT_VOLUMES, spec.volumeName, 'merge', patch)
    .catch(() => client.get<KubeObject>(PERSISTENT_VOLUMES, spec.volumeName))
    .catch(() => null);
  if (volume !== null) return volume.spec.persistentVolumeReclaimPolicy === 'Delete';
  const storageClass = await client.get<KubeObject>(STORAGE_CLASSES, spec.storageClassName).catch(() => null);
  return storageClass?.reclaimPolicy === 'Delete';
}
