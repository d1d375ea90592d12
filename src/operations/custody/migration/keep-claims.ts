// A release that fails after a migration may roll back by itself, as with `helm upgrade --atomic`. That deletes the new
// workload, and would delete its claims, which have the only copy of all writes since the migration.

import { NAMESPACES, PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { OwnerReference } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { isClaimOf } from '../../workload/claims.ts';
import { nameOf } from '../../workload/objects.ts';
import { templateNames } from '../../workload/volumes.ts';
import { claimsIn } from '../swap/rebind.ts';
import { claimsOfWorkload } from '../swap/stop.ts';
import type { MigrationSet } from '../volume-sets/set.ts';
import { replacedIn } from '../volume-sets/set.ts';
import { KEPT } from './aliases.ts';

const isNamespace = ({ kind }: OwnerReference): boolean => kind === 'Namespace';

const patchMetadata = ({ client }: Context, { metadata }: PersistentVolumeClaim, fields: object): Promise<unknown> =>
  client.patch({ ...PERSISTENT_VOLUME_CLAIMS, namespace: metadata.namespace ?? '' }, metadata.name ?? '', 'strategic', {
    metadata: { uid: metadata.uid, ...fields },
  });

/** The garbage collector deletes an object only once all its owners are gone. */
async function namespaceAsOwner({ client }: Context, name: string): Promise<OwnerReference> {
  const { uid = '' } = (await client.get(NAMESPACES, name)).metadata;
  return { apiVersion: 'v1', kind: 'Namespace', name, uid };
}

/** Call it before the set's workload starts. */
export async function keepClaims(context: Context, { namespace, workload, bindings }: MigrationSet): Promise<void> {
  const names = bindings.map(({ claim }) => nameOf(claim));
  const claims = (await claimsIn(context, namespace)).filter((claim) => names.includes(nameOf(claim)));
  const goesWithWorkload = workload.spec.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete';
  for (const claim of claims) {
    const isFromTemplate = templateNames(workload).some((template) => isClaimOf(workload, template, nameOf(claim)));
    if (!isFromTemplate) await patchMetadata(context, claim, { annotations: KEPT });
    else if (goesWithWorkload)
      await patchMetadata(context, claim, { ownerReferences: [await namespaceAsOwner(context, namespace)] });
  }
}

/** Once the way back is given up, a workload's retention policy applies again. */
export async function stopKeepingClaims(context: Context, released: MigrationSet): Promise<void> {
  const claims = claimsOfWorkload(replacedIn(released), await claimsIn(context, released.namespace));
  for (const claim of claims)
    for (const { uid } of claim.metadata.ownerReferences?.filter(isNamespace) ?? [])
      await patchMetadata(context, claim, { ownerReferences: [{ uid, $patch: 'delete' }] });
}
