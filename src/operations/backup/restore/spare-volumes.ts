// Keeps a restore test from using up or overwriting an unbound PersistentVolume. The risk exists because Kubernetes
// prefers binding a new claim to an existing volume over provisioning a new volume.
import { compareQuantity } from '../../../base/quantity.ts';
import { PERSISTENT_VOLUMES, STORAGE_CLASSES } from '../../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { claimIn } from '../../workload/pods/claims.ts';
import { type Target, TEST_LABEL } from './target.ts';

const isReserved = ({ metadata }: KubeObject): boolean => metadata.labels?.[TEST_LABEL] === 'true';

const refusal = (claim: string | undefined, volume: string | undefined): OperationError =>
  new OperationError(
    `the test's claim ${claim} matches the existing PersistentVolume ${volume}, which may hold data. Choose another class with --storage-class, or let tests overwrite it: kubectl label pv ${volume} ${TEST_LABEL}=true`,
  );

/** @throws OperationError if a claim of the test could bind a spare volume */
export async function checkSpareVolumes({ client }: Context, { storage }: Target): Promise<void> {
  const list = async (resource: ResourceId) =>
    (await client.list<KubeObject>(resource).catch(unlessForbidden))?.items ?? [];
  const spare = (await list(PERSISTENT_VOLUMES)).filter(
    (each) => each.spec.claimRef === undefined && !isReserved(each),
  );
  if (spare.length === 0) return;
  const defaults = (await list(STORAGE_CLASSES))
    .filter(({ metadata }) => metadata.annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true')
    .map(({ metadata }) => metadata.name);
  for (const { metadata, spec } of [...storage.newClaims, ...storage.otherClaims]) {
    const classes =
      spec.storageClassName === undefined && defaults.length > 0 ? defaults : [spec.storageClassName ?? ''];
    const found = spare.find(
      ({ spec: volume }) =>
        classes.includes(volume.storageClassName ?? '') &&
        (spec.accessModes ?? []).every((mode) => volume.accessModes.includes(mode)) &&
        compareQuantity(volume.capacity.storage, spec.resources.requests!.storage!) >= 0,
    );
    if (found !== undefined) throw refusal(metadata.name, found.metadata.name);
  }
}

/**
 * Checks which volumes the test's claims have actually bound. This is the fallback for users who may not list
 * PersistentVolumes, for whom `checkSpareVolumes` finds nothing.
 * @throws OperationError if a claim of the test has bound a volume that is older than the claim
 */
export async function checkBoundVolumes(context: Context, { namespace, storage }: Target): Promise<void> {
  for (const { metadata } of storage.newClaims) {
    const claim = await claimIn(context, namespace, metadata.name);
    const name: string | undefined = claim?.spec.volumeName;
    // Provisioners name a volume after its claim's UID, so a volume with that suffix was created for this claim.
    if (claim === null || name === undefined || name.endsWith(`-${claim.metadata.uid}`)) continue;
    const volume = await context.client.get<KubeObject>(PERSISTENT_VOLUMES, name).catch(unlessForbidden);
    const isNew = (volume?.metadata.creationTimestamp ?? '') >= claim.metadata.creationTimestamp!;
    if (volume === null || !(isNew || isReserved(volume))) throw refusal(metadata.name, name);
  }
}
