// The only code in backups and changes that deletes an object, stops a workload or empties a volume. Each function acts
// on the object that its caller has read and judged, never on a later object of the same name.
import type { Target } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { Context } from '../base/context.ts';

type Read = Pick<KubeObject, 'metadata'>;
type Actor = Pick<Context, 'client'>;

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
