// Finds the claims that a helper pod cannot mount while a member has them mounted, even on the same node.
import { STORAGE_CLASSES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';

export const PROVISIONER_ANNOTATION = 'volume.kubernetes.io/storage-provisioner';
/** OpenEBS LVM and ZFS refuse a second mount, unless the StorageClass has `shared: "yes"`. */
const MOUNTS_ONCE = ['local.csi.openebs.io', 'zfs.csi.openebs.io'];

/** Why only one pod at a time can mount a claim. Undefined if no reason is known; a mount may still fail. */
export async function whyExclusive({ client }: Context, { metadata, spec }: KubeObject): Promise<string | undefined> {
  if (spec.accessModes?.includes('ReadWriteOncePod')) return `claim ${metadata.name} is ReadWriteOncePod`;
  const driver = metadata.annotations?.[PROVISIONER_ANNOTATION] ?? '';
  if (!MOUNTS_ONCE.includes(driver) || !spec.storageClassName) return undefined;
  const found = await client
    .get<KubeObject>(STORAGE_CLASSES, spec.storageClassName)
    .catch(nullIfMissing)
    .catch(unlessForbidden);
  if (found === null) return undefined;
  return Object.entries(found.parameters ?? {}).some(
    ([key, value]) => key.toLowerCase() === 'shared' && value === 'yes',
  )
    ? undefined
    : `claim ${metadata.name} can be mounted only once (StorageClass ${spec.storageClassName} lacks shared: "yes")`;
}

/** The reason for the first of these claims that only one pod at a time can mount. */
export const whyAnyExclusive = async (context: Context, claims: readonly KubeObject[]): Promise<string | undefined> =>
  (await Promise.all(claims.map((claim) => whyExclusive(context, claim)))).find(Boolean);
