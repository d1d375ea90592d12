// The roles through which the operator reaches a database.

import type { KubeObject } from '../../schema/object.ts';

/** The ClusterRole with all that the operator needs in a namespace that it serves. */
export const WORKLOAD_ROLE = 'perdure-ask-members';

const RBAC = 'rbac.authorization.k8s.io';

interface Login {
  readonly namespace: string;
  readonly set: string;
  readonly secret: string;
}

/** The Role and RoleBinding that let `subjects` read the Secret with which a DataPolicy logs in. */
export function loginAccess({ namespace, set, secret }: Login, subjects: readonly object[]): [KubeObject, KubeObject] {
  const apiVersion = `${RBAC}/v1`;
  const metadata = { name: `perdure-login-${set}`, namespace };
  const rules = [{ apiGroups: [''], resources: ['secrets'], resourceNames: [secret], verbs: ['get'] }];
  const roleRef = { apiGroup: RBAC, kind: 'Role', name: metadata.name };
  return [
    { apiVersion, kind: 'Role', metadata, rules },
    { apiVersion, kind: 'RoleBinding', metadata, subjects, roleRef },
  ];
}
