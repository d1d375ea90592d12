// A temporary claim must take its volume with it. If its StorageClass retains volumes, the claim uses a twin of that
// class that deletes them. Changing the volume instead needs a permission that would cover every volume of the cluster.
import { isDeepStrictEqual } from 'node:util';
import { PERSISTENT_VOLUMES, STORAGE_CLASSES } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { deniedAmong, permissions } from './permissions.ts';

const IS_DEFAULT = 'storageclass.kubernetes.io/is-default-class';

const provisioningOf = ({ provisioner, parameters, mountOptions, allowedTopologies, volumeBindingMode }: KubeObject) =>
  JSON.parse(JSON.stringify({ provisioner, parameters, mountOptions, allowedTopologies, volumeBindingMode }));

/** A class without a provisioner makes no volumes, so its policy has no effect. */
export const retainsVolumes = ({ reclaimPolicy, provisioner }: KubeObject): boolean =>
  reclaimPolicy === 'Retain' && provisioner !== 'kubernetes.io/no-provisioner';

export const twinAmong = (all: readonly KubeObject[], retaining: KubeObject): KubeObject | undefined =>
  all.find(
    (each) => each.reclaimPolicy === 'Delete' && isDeepStrictEqual(provisioningOf(each), provisioningOf(retaining)),
  );

export const newTwinOf = (retaining: KubeObject): KubeObject => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: `${retaining.metadata.name}-perdure-temporary` },
  ...provisioningOf(retaining),
  reclaimPolicy: 'Delete',
});

/** The class of a claim with this `storageClassName`. */
export const classAmong = (all: readonly KubeObject[], name: string | undefined): KubeObject | undefined =>
  all
    .toSorted((a, b) => (b.metadata.creationTimestamp ?? '').localeCompare(a.metadata.creationTimestamp ?? ''))
    .find(({ metadata }) =>
      name === undefined ? metadata.annotations?.[IS_DEFAULT] === 'true' : metadata.name === name,
    );

/** All StorageClasses. A user who may not list them gets the one with this name, if that is readable. */
export async function readClasses({ client }: Context, name?: string): Promise<readonly KubeObject[]> {
  const all = await client.list<KubeObject>(STORAGE_CLASSES).catch(unlessForbidden);
  if (all !== null || !name) return all?.items ?? [];
  const named = await client.get<KubeObject>(STORAGE_CLASSES, name).catch(nullIfMissing).catch(unlessForbidden);
  return named === null ? [] : [named];
}

interface TemporaryClass {
  readonly name: string | undefined;
  /** Why the volume would stay. */
  readonly whyRetained?: string;
}

/** The class for a temporary claim whose original has the class `name`. */
export async function temporaryClassFor(context: Context, name: string | undefined): Promise<TemporaryClass> {
  const all = await readClasses(context, name);
  const own = classAmong(all, name);
  if (own === undefined || !retainsVolumes(own)) return { name };
  // `deleteVolumeWith` then changes the volume's policy.
  if ((await deniedAmong(context, permissions(PERSISTENT_VOLUMES, 'patch'))) === undefined) return { name };
  const twin = twinAmong(all, own);
  if (twin !== undefined) return { name: twin.metadata.name };
  return { name, whyRetained: `StorageClass ${own.metadata.name} retains its volumes` };
}
