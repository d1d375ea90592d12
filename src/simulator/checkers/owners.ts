import type { KubeObject, OwnerReference } from '../../schema/object.ts';
import type { ObjectHistory } from '../observe/history.ts';

/** The resource of each kind that can be an owner in the simulated cluster. */
const RESOURCES: Readonly<Record<string, string>> = {
  StatefulSet: 'apps/statefulsets',
  Deployment: 'apps/deployments',
  ReplicaSet: 'apps/replicasets',
  DaemonSet: 'apps/daemonsets',
  Job: 'batch/jobs',
  CronJob: 'batch/cronjobs',
  Pod: 'core/pods',
  Service: 'core/services',
  ServiceAccount: 'core/serviceaccounts',
  PersistentVolumeClaim: 'core/persistentvolumeclaims',
  Node: 'core/nodes',
};

/**
 * Returns the owner that `ref` names, or null if it does not exist with that UID. Returns 'unknown' for a kind that is
 * not in RESOURCES. Such an owner cannot be looked up, and is assumed to exist.
 */
export function ownerOf(
  history: ObjectHistory,
  object: KubeObject,
  ref: OwnerReference,
): KubeObject | 'unknown' | null {
  const resource = RESOURCES[ref.kind];
  if (resource === undefined) return 'unknown';
  const place = ref.kind === 'Node' ? '' : `${object.metadata.namespace}/`;
  const owner = history.now(`${resource}/${place}${ref.name}`);
  return owner?.metadata.uid === ref.uid ? owner : null;
}
