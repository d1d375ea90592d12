// Manifests from the other side of a migration may be applied at any time, as by `helm rollback`. Their database would
// start empty. A claim that never binds keeps its pods Pending instead.

import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import { isStatus } from '../../../schema/status.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { isPlaceholder, PLACEHOLDER_CLASS } from '../../base/set-identity.ts';
import { standbyOf } from '../../base/standby-set.ts';
import { nameOf } from '../../workload/objects.ts';
import { isRejection, onceQuotaAllows } from '../../workload/pods/admit.ts';
import { claimIn, podsIn } from '../../workload/pods/claims.ts';
import { until } from '../../workload/pods/wait.ts';
import { isClaimOfAny, requestOf } from '../swap/bindings.ts';
import { claimsIn, deleteRetained } from '../swap/rebind.ts';
import { holdersOf } from '../swap/stop.ts';
import type { MigrationSet, VolumeSet } from '../volume-sets/set.ts';
import { commandFor, ownParts, replacedParts, VOLUME_SET_LABEL } from '../volume-sets/set.ts';
import { KEPT } from './aliases.ts';

/** A quota still counts the claims that the swap has just deleted. */
const QUOTA_LAG_MS = 5000;

/** Takes the names of a set's claims, except those that exist. The placeholders are deleted with the set. */
export async function holdClaimNames(context: Context, set: VolumeSet): Promise<void> {
  const { namespace, id, bindings } = set;
  for (const { claim } of bindings.filter((each) => !isClaimOfAny(replacedParts(set), nameOf(each.claim)))) {
    // No manifest starts the operator's standbys, and those of the next workload may need the same names.
    if (standbyOf(claim) !== undefined) continue;
    // A full quota would reject the request before the name is found to be taken.
    if ((await claimIn(context, namespace, nameOf(claim))) !== null) continue;
    const metadata = { name: nameOf(claim), labels: { [VOLUME_SET_LABEL]: id }, annotations: KEPT };
    const create = (storage: string): Promise<unknown> =>
      context.client.create(
        { ...PERSISTENT_VOLUME_CLAIMS, namespace },
        {
          apiVersion: 'v1',
          kind: 'PersistentVolumeClaim',
          metadata,
          spec: {
            accessModes: ['ReadWriteOnce'],
            // A volume that is reserved for this name would bind whatever its class, but not with another mode.
            volumeMode: 'Block',
            storageClassName: PLACEHOLDER_CLASS,
            resources: { requests: { storage } },
          },
        },
      );
    await onceQuotaAllows(context, namespace, { patienceMs: QUOTA_LAG_MS, isUrgent: true }, () => create('1Mi'))
      // A LimitRange may set a minimum.
      .catch((error: unknown) => (isRejection(error) ? create(requestOf(claim)) : Promise.reject(error)))
      .catch((error: unknown) => {
        if (isRejection(error))
          context.harm(
            'wrong-result',
            `a pod that asks for claim ${metadata.name} could start empty, because its placeholder was rejected: ${error.message}`,
          );
        else if (!isStatus(error, 'AlreadyExists')) throw error;
      });
  }
}

/**
 * Like `holdClaimNames`, for a set that has just left service. Returns false if another client has recreated one of its
 * claims meanwhile, which the swap must then take out of service too.
 */
export async function holdFormerNames(context: Context, outgoing: VolumeSet): Promise<boolean> {
  const { namespace } = outgoing;
  await holdClaimNames(context, outgoing);
  const recreated = (await claimsIn(context, namespace)).filter(
    (each) =>
      !isPlaceholder(each) &&
      isClaimOfAny(ownParts(outgoing) ?? [], nameOf(each)) &&
      !isClaimOfAny(replacedParts(outgoing), nameOf(each)),
  );
  const pods = await podsIn(context, namespace);
  for (const claim of recreated)
    if (!claim.spec.volumeName && holdersOf([nameOf(claim)], pods).length === 0) await deleteEmpty(context, claim);
  return recreated.length === 0;
}

async function deleteEmpty(context: Context, claim: PersistentVolumeClaim): Promise<void> {
  const { namespace = '', uid } = claim.metadata;
  await deleteRetained(context, claim);
  const isGone = async (): Promise<boolean> => (await claimIn(context, namespace, nameOf(claim)))?.metadata.uid !== uid;
  await until(context, `claim ${nameOf(claim)} is gone`, isGone);
}

/** @throws OperationError if a pod would start empty once this set's placeholders are gone */
export async function checkNoPodWaits(context: Context, set: VolumeSet): Promise<void> {
  if (set.kind !== 'migration') return;
  const placeholders = (await claimsIn(context, set.namespace)).filter(
    (each) => isPlaceholder(each) && each.metadata.labels?.[VOLUME_SET_LABEL] === set.id,
  );
  const [pod] = holdersOf(placeholders.map(nameOf), await podsIn(context, set.namespace));
  if (pod !== undefined)
    throw new OperationError(
      `nothing was changed: pod ${nameOf(pod)} waits for these volumes, and would start empty without them. Apply the manifests of the database in service, or return to these volumes: ${commandFor('use', set)}`,
    );
}

/** Deletes the placeholders that would keep this set's own workloads from starting. */
export async function freeClaimNames(context: Context, { namespace, migration }: MigrationSet): Promise<void> {
  for (const claim of await claimsIn(context, namespace))
    if (isPlaceholder(claim) && isClaimOfAny(migration.own, nameOf(claim))) await deleteEmpty(context, claim);
}
