apiVersion: v1
kind: ServiceAccount
metadata: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: perdure-operator }
rules:
  - apiGroups: [perdure.dev]
    resources: [datapolicies]
    verbs: [get, list, watch, patch]
  - apiGroups: [perdure.dev]
    resources: [datapolicies/status]
    verbs: [update]
  - apiGroups: [perdure.dev]
    resources: [dataprofiles]
    verbs: [list]
  # The partition is all that is written.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, patch, delete]
  # Those that a policy asks for, and owns.
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, create, update, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # To say by which authority the webhook is known.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations]
    resourceNames: [perdure-operator]
    verbs: [get, list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: perdure-operator }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-operator }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: perdure-ask-members }
rules:
  - apiGroups: [""]
    resources: [pods/proxy, pods/exec]
    verbs: [get, create]
{{- range .Values.namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: perdure-ask-members, namespace: {{ quote . }} }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-ask-members }
{{- else }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: perdure-ask-members }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-ask-members }
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [perdure-operator]
    verbs: [get, update]
  # The keys of the webhook.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [perdure-operator-webhook]
    verbs: [get, list, watch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: perdure-operator }
