import type { KubeObject } from '../../../schema/object.ts';

const GROUP = 'rbac.authorization.k8s.io';

export const rule = (group: string, resource: string, ...verbs: readonly string[]): object => ({
  apiGroups: [group],
  resources: [resource],
  verbs,
});

/** Builds a Role if `namespace` is given, and otherwise a ClusterRole. */
export const role = (name: string, rules: readonly object[], namespace?: string): KubeObject => ({
  ...{ apiVersion: `${GROUP}/v1`, kind: namespace === undefined ? 'ClusterRole' : 'Role' },
  metadata: { name, ...(namespace !== undefined && { namespace }) },
  rules,
});

/**
 * Creates a binding with the same name as its role. It applies in `namespace` if that is given, and otherwise wherever
 * the role applies.
 */
export const binding = (
  { kind, metadata }: KubeObject,
  subject: object,
  namespace = metadata.namespace,
): KubeObject => ({
  ...{ apiVersion: `${GROUP}/v1`, kind: namespace === undefined ? 'ClusterRoleBinding' : 'RoleBinding' },
  metadata: { name: metadata.name ?? '', ...(namespace !== undefined && { namespace }) },
  subjects: [subject],
  roleRef: { apiGroup: GROUP, kind, name: metadata.name },
});

export const serviceAccount = (namespace: string, name: string): object => ({
  kind: 'ServiceAccount',
  name,
  namespace,
});
