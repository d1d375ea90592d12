// The only code in backups and changes that deletes an object, stops a workload or empties a volume. A user's object is
// deleted only as its caller has read and judged it, never as a later object of the same name.

import type { Client, Target } from '../../client/client.ts';
import { PERSISTENT_VOLUME_CLAIMS, PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { StatefulSet } from '../base/observed.ts';
import { ownObject, type Permit } from './permits.ts';

type Read = Pick<KubeObject, 'metadata'>;
interface Actor {
  readonly client: Client;
}

const unlessGone = (error: unknown): void => {
  if (!isStatus(error, 'NotFound')) throw error;
};

async function deleteAsRead(
  { client }: Actor,
  target: Target,
  { metadata }: Read,
  options: object = {},
): Promise<void> {
  const { name = '', uid = '' } = metadata;
  await client
    .delete(target, name, { ...options, propagationPolicy: 'Background', preconditions: { uid } })
    .catch((error: unknown) => isStatus(error, 'Conflict') || unlessGone(error));
}

/** Deletes an object, unless it is gone or another object has taken its name. */
export const deleteObject = (
  actor: Actor,
  target: Target,
  object: Read,
  _: Permit<'remove'>,
  options: { readonly gracePeriodSeconds?: number } = {},
): Promise<void> => deleteAsRead(actor, target, object, options);

export const deleteClaim = (actor: Actor, claim: Read, _: Permit<'erase'>): Promise<void> =>
  deleteAsRead(actor, { ...PERSISTENT_VOLUME_CLAIMS, namespace: claim.metadata.namespace ?? '' }, claim);

/** Deletes an object that has a name that only Perdure gives. */
export async function deleteOwn({ client }: Actor, target: Target, name: string): Promise<void> {
  ownObject(target, name);
  await client.delete(target, name).catch(unlessGone);
}

/** Deletes an object, unless it is gone. @throws StatusError with the reason Conflict if it has changed */
export async function deleteUnchanged(
  { client }: Actor,
  target: Target,
  { metadata: { name = '', uid = '', resourceVersion = '' } }: Read,
  _: Permit<'remove'>,
  propagationPolicy: 'Background' | 'Orphan' = 'Background',
): Promise<void> {
  await client.delete(target, name, { propagationPolicy, preconditions: { uid, resourceVersion } }).catch(unlessGone);
}

/** Scales a workload to zero, and returns it. `spec` has further fields to set in the same write. */
export const scaleToZero = (
  { client }: Actor,
  target: Target,
  { metadata }: Read,
  _: Permit<'remove'>,
  spec: object = {},
): Promise<StatefulSet> =>
  client.patch<StatefulSet>(target, metadata.name ?? '', 'merge', {
    metadata: { uid: metadata.uid },
    spec: { ...spec, replicas: 0 },
  });

/** Asks whether a deletion would be admitted, without making it. */
export const tryDeleting = (
  { client }: Actor,
  target: Target,
  name: string,
  propagationPolicy?: 'Orphan',
): Promise<unknown> => client.delete(target, name, { ...(propagationPolicy && { propagationPolicy }), dryRun: true });

/** Stops a member by eviction, so that its disruption budget and DataPolicy apply. Without a permit, it only asks. */
export function evictPod(
  { client }: Actor,
  { metadata }: Read,
  permit: Permit<'remove'> | 'dry-run',
): Promise<unknown> {
  const { namespace = '', name = '', uid } = metadata;
  const dryRun = permit === 'dry-run';
  const eviction = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { namespace, name },
    deleteOptions: { preconditions: { uid }, ...(dryRun && { dryRun: ['All'] }) },
  };
  return client.createSub({ ...PODS, namespace }, name, 'eviction', eviction, { dryRun });
}

const WIPE = 'cd "$1" && find . -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -rf {} +';

/** Empties the volume that a mover has mounted at `path`. */
export const wipe = (
  mover: { run(command: readonly string[]): Promise<unknown> },
  path: string,
  _: Permit<'erase'>,
): Promise<unknown> => mover.run(['sh', '-c', WIPE, 'sh', path]);
