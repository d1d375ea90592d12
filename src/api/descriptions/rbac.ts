import type { Texts } from './texts.ts';

const RULES = 'Permissions granted. Rules are additive; there are no deny rules.';
const SUBJECTS = 'Users, groups and service accounts that are granted the role.';
const ROLE_REF = 'The role. Cannot be changed: create a new binding instead.';
const GRANT = 'You can grant only permissions that you hold.';

export const RBAC: Texts = {
  prefix: 'io.k8s.api.rbac.v1',
  texts: {
    Role: { '': `Permissions within one namespace. ${GRANT}`, rules: RULES },
    ClusterRole: {
      '': `Permissions in the whole cluster or, by a RoleBinding, in one namespace. ${GRANT}`,
      rules: RULES,
      aggregationRule:
        'Selects other ClusterRoles whose rules this one should include. The aggregation controller then manages the rules field.',
    },
    AggregationRule: {
      clusterRoleSelectors: 'ClusterRoles whose rules are aggregated; matching any selector is enough.',
    },
    RoleBinding: { '': 'Grants a role to subjects within its namespace.', subjects: SUBJECTS, roleRef: ROLE_REF },
    ClusterRoleBinding: {
      '': 'Grants a ClusterRole to subjects in all namespaces.',
      subjects: SUBJECTS,
      roleRef: ROLE_REF,
    },
    PolicyRule: {
      verbs:
        'get, list, watch, create, update, patch, delete, deletecollection, and special ones such as bind, escalate, impersonate; `*` for all.',
      apiGroups: 'Groups of the resources; `""` is the core group, `*` all.',
      resources: 'Resources in the plural, also `pods/log`, `statefulsets/scale`; `*` for all.',
      resourceNames: 'Only objects of these names. Not useful for create, list and deletecollection.',
      nonResourceURLs: 'Non-resource URLs, such as `/metrics`; a trailing `*` is allowed. In ClusterRoles only.',
    },
    RoleRef: {
      apiGroup: 'Always `rbac.authorization.k8s.io`.',
      kind: '`Role` of the same namespace, or `ClusterRole`.',
      name: 'Name of the referenced object.',
    },
    Subject: {
      kind: '`User`, `Group` or `ServiceAccount`.',
      apiGroup: '`rbac.authorization.k8s.io` for users and groups, empty for service accounts.',
      name: 'Name of the referenced object.',
      namespace: 'Namespace of a service account.',
    },
  },
};
