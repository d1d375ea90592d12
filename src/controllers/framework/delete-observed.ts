import type { Client, DeleteOptions, Target } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';

/**
 * Deletes the object that a decision was about, and never a successor of the same name: that is a conflict, and the pass is
 * tried again. False: it was gone already.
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
