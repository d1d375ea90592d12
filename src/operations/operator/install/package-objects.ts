import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import type { KubeObject } from '../../../schema/object.ts';
import { partNames } from '../../schedules/loaded-package.ts';
import { binding, role } from './rbac.ts';

/**
 * The size of each part of the package. A ConfigMap holds 1 MiB, and an API server that stores JSON needs room for the
 * part in base64.
 */
const PART_BYTES = 750_000;
const ALL_ACCOUNTS = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Group', name: 'system:serviceaccounts' };

/** The name of the Role and RoleBinding that grant read access to a package's ConfigMaps. */
export const readerOf = (reference: string): string => partNames(reference)[0]?.replace(/-0$/, '') ?? '';

/**
 * Builds the ConfigMaps that hold a tar archive of Perdure's npm package, and the RBAC objects for reading them. All
 * ServiceAccounts get access, because a BackupSchedule's Jobs download the package and can run as any ServiceAccount.
 */
export function packageObjects(
  namespace: string,
  archive: Buffer,
): { readonly reference: string; readonly objects: readonly KubeObject[] } {
  const data = gzipSync(archive, { level: 9 });
  const sha256 = createHash('sha256').update(data).digest('hex');
  const reference = `${namespace}/${sha256}/${Math.ceil(data.length / PART_BYTES)}`;
  const resourceNames = partNames(reference);
  const parts = resourceNames.map((name, index) => ({
    ...{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace } },
    binaryData: { part: data.toString('base64', index * PART_BYTES, (index + 1) * PART_BYTES) },
  }));
  const rules = [{ apiGroups: [''], resources: ['configmaps'], resourceNames, verbs: ['get'] }];
  const reader = role(readerOf(reference), rules, namespace);
  return { reference, objects: [...parts, reader, binding(reader, ALL_ACCOUNTS)] };
}
