import type { Client, DeleteOptions, Target } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';

/**
 * Deletes the object that the caller observed, using its UID as a precondition. Returns false if the object was already
 * gone. Throws a Conflict if it was recreated under the same name, so that the caller's reconcile pass is retried.
 */
export async function deleteObserved(
  client: Client,
  target: Target,
  { metadata: { name = '', uid } }: Pick<KubeObject, 'metadata'>,
  options: Omit<DeleteOptions, 'preconditions'> = {},
): Promise<boolean> {
  try {
    await client.delete(target, name, uid === undefined ? options : { ...options, preconditions: { uid } });
    return true;
  } catch (error) {
    if (isStatus(error, 'NotFound')) return false;
    throw error;
  }
}
