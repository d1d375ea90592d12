import { isProvisionedHere, statedPath } from '../../api/shared/provisioned-volume.ts';
import type { KubeObject } from '../../schema/object.ts';

/**
 * Returns the host path of a PersistentVolume. `directory` is the node's data directory. `provisioned` is the directory
 * in which Perdure's provisioner creates volumes.
 */
export function volumePath(volume: KubeObject, directory: string, provisioned?: string): string {
  if (provisioned !== undefined && isProvisionedHere(volume)) return `${provisioned}/${volume.metadata.name}`;
  return statedPath(volume) ?? `${directory}/volumes/${volume.metadata.name}`;
}
