// The only code in backups and changes that deletes an object, stops a workload or empties a volume. A user's object is
// deleted only as its caller has read and judged it, never as a later object of the same name.

import type { Client, Target } from '../../client/client.ts';
import { PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';

type Read = Pick<KubeObject, 'metadata'>;
interface Actor {
  readonly client: Client;
}

const unlessGone = (error: unknown): void => {
  if (!isStatus(error, 'NotFound')) throw error;
};

/** Deletes an object, unless it is gone or another object has taken its name. */
export async function deleteObject(
  { client }: Actor,
  target: Target,
  { metadata: { name = '', uid = '' } }: Read,
  options: { readonly gracePeriodSeconds?: number } = {},
): Promise<void> {
  await client
    .delete(target, name, { ...options, propagationPolicy: 'Background', preconditions: { uid } })
    .catch((error: unknown) => isStatus(error, 'Conflict') || unlessGone(error));
}

/** Deletes an object, unless it is gone. @throws StatusError with the reason Conflict if it has changed */
export async function deleteUnchanged(
  { client }: Actor,
  target: Target,
  { metadata: { name = '', uid = '', resourceVersion = '' } }: Read,
  propagationPolicy: 'Background' | 'Orphan' = 'Background',
): Promise<void> {
  await client.delete(target, name, { propagationPolicy, preconditions: { uid, resourceVersion } }).catch(unlessGone);
}

/** Scales a workload to zero, and returns it. `spec` has further fields to set in the same write. */
export const scaleToZero = (
  { client }: Actor,
  target: Target,
  { metadata }: Read,
  spec: object = {},
): Promise<KubeObject> =>
  client.patch<KubeObject>(target, metadata.name ?? '', 'merge', {
    metadata: { uid: metadata.uid },
    spec: { ...spec, replicas: 0 },
  });

/** Deletes an object that only Perdure creates, under a name that no user's object has: a helper pod or a record. */
export const deleteOwn = ({ client }: Actor, target: Target, name: string): Promise<void> =>
  client.delete(target, name).then(() => {}, unlessGone);

/**
 * Why a claim may be deleted:
 * - `retained`: it has no volume, or its volume outlives it.
 * - `never-served`: this operation created it, and no workload has had it.
 * - `proved`: `mayDestroy` found that the database has superseded it.
 * - `accepted`: the user has accepted the loss of its data.
 */
export type Permit = 'retained' | 'never-served' | 'proved' | 'accepted';

/** Deletes a claim. `retained` is checked again. @throws Error if it does not hold */
export async function deleteClaim(context: Actor, claim: KubeObject, permit: Permit): Promise<void> {
  const { namespace = '', name, uid } = claim.metadata;
  const { volumeName } = claim.spec;
  if (volumeName && permit === 'retained') {
    const volume = await context.client.get<KubeObject>(PERSISTENT_VOLUMES, volumeName).catch(unlessGone);
    if (volume && volume.spec.claimRef?.uid === uid && volume.spec.persistentVolumeReclaimPolicy !== 'Retain')
      throw new Error(`claim ${name} was not deleted, because that would delete its volume ${volumeName}`);
  }
  await deleteObject(context, { ...PERSISTENT_VOLUME_CLAIMS, namespace }, claim);
}

/** Asks whether a deletion would be admitted, without making it. */
export const tryDeleting = (
  { client }: Actor,
  target: Target,
  name: string,
  propagationPolicy?: 'Orphan',
): Promise<unknown> => client.delete(target, name, { ...(propagationPolicy && { propagationPolicy }), dryRun: true });

/** Stops a member by eviction, so that its disruption budget and DataPolicy apply. */
export function evictPod({ client }: Actor, { metadata }: Read, dryRun: boolean): Promise<unknown> {
  const { namespace = '', name = '', uid } = metadata;
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { namespace, name },
    deleteOptions: { preconditions: { uid }, ...(dryRun && { dryRun: ['All'] }) },
  };
  return client.createSub({ ...PODS, namespace }, name, 'eviction', eviction, { dryRun });
}

const WIPE = 'cd "$1" && find . -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -rf {} +';

/** Empties the volume that a mover has mounted at `path`. Its content must be in a backup that was read back. */
export const wipe = (mover: { run(command: readonly string[]): Promise<unknown> }, path: string): Promise<unknown> =>
  mover.run(['sh', '-c', WIPE, 'sh', path]);

/** Deletes a copy that was made in a member before its restart. The member must be seen to have that data. */
export const deleteCopy = (exec: (command: readonly string[]) => Promise<unknown>, path: string): Promise<unknown> =>
  exec(['sh', '-c', 'rm -rf "$2"', 'sh', 'delete-copy', path]);
