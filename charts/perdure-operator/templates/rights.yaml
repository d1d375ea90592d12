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
    verbs: [get, list, watch]
  - apiGroups: [perdure.dev]
    resources: [datapolicies/status]
    verbs: [update]
  - apiGroups: [perdure.dev]
    resources: [dataprofiles, backups]
    verbs: [list]
  # To check at start-up that the CRDs are current.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      - backups.perdure.dev
      - backupschedules.perdure.dev
      - datapolicies.perdure.dev
      - dataprofiles.perdure.dev
      - restores.perdure.dev
      - standbys.perdure.dev
    verbs: [get]
  - apiGroups: [perdure.dev]
    resources: [backupschedules, standbys]
    verbs: [get, list, watch]
  - apiGroups: [perdure.dev]
    resources: [backupschedules/status, standbys/status]
    verbs: [update]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch]
  # To recognize lost and cordoned nodes.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # To write the CA bundle, the caller token and the list of protected StatefulSets.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations, mutatingwebhookconfigurations]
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
    resources: [pods/proxy, pods/exec, pods/portforward]
    verbs: [get, create]
  # To lend a shell to a database whose image has none.
  - apiGroups: [""]
    resources: [pods/ephemeralcontainers]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
  # Before a restart: edited settings, a running change, and whether the pod may be evicted and created again.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list]
  # The Jobs of BackupSchedules and Standbys.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, create, delete]
  # To remove an override that was used.
  - apiGroups: [perdure.dev]
    resources: [datapolicies]
    verbs: [patch]
  # To set the partition.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, patch, delete]
  # The role Services that a policy owns.
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, create, update, delete]
{{- if .Values.recovery }}
  # To bring back a member that a dead command has left down.
  - { apiGroups: [""], resources: [configmaps], verbs: [list, create, update, patch, delete] }
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, create, patch, delete] }
  - { apiGroups: [""], resources: [pods, pods/eviction], verbs: [create] }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [create, update, delete] }
  - { apiGroups: [apps], resources: [controllerrevisions], verbs: [list] }
  - { apiGroups: [""], resources: [events], verbs: [list] }
  - { apiGroups: [perdure.dev], resources: [datapolicies/status], verbs: [patch] }
  # To undo a swap: the objects that a restore has overwritten, and Patroni's records of its leader.
  - { apiGroups: [""], resources: [services], verbs: [patch] }
  - { apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, create, update, patch] }
  - { apiGroups: [""], resources: [endpoints], verbs: [get, list, create, update, patch, delete] }
  # To run standbys: their password, their disruption budget, and copies of their leader's NetworkPolicies.
  - { apiGroups: [""], resources: [secrets], verbs: [create] }
  - { apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [delete] }
  - { apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, create, update, delete] }
{{- end }}
{{- include "perdure.growthRules" . }}
{{- include "perdure.scaleUpRules" . }}
{{- if or .Values.recovery (.Values.scaleUp).claims }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: perdure-rebind-volumes }
rules:
  - { apiGroups: [""], resources: [persistentvolumes], verbs: [get, patch] }
  - { apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: perdure-rebind-volumes }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-rebind-volumes }
---
# A PersistentVolume has no namespace. Without this, the operator could give any volume of the cluster to any claim.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: perdure-rebind-volumes }
spec:
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [persistentvolumes], operations: [UPDATE] }
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == 'system:serviceaccount:{{ $.Release.Namespace }}:perdure-operator'
  validations:
    - reason: Forbidden
      message: the operator may change only the volumes of a namespace that it serves, and not move them out of it
      expression: >-
        has(oldObject.spec.claimRef) && has(object.spec.claimRef)
        && object.spec.claimRef.namespace == oldObject.spec.claimRef.namespace
        && authorizer.group('apps').resource('statefulsets').namespace(oldObject.spec.claimRef.namespace).check('patch').allowed()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: perdure-rebind-volumes }
spec: { policyName: perdure-rebind-volumes, validationActions: [Deny] }
{{- end }}
{{- range .Values.namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: perdure-ask-members, namespace: {{ quote . }} }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-ask-members }
{{- end }}
{{- if include "perdure.servesAll" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: perdure-ask-members }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-ask-members }
{{- end }}
---
# Aggregated into the default roles view, edit and admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: perdure-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [perdure.dev]
    resources: [datapolicies, backupschedules, standbys]
    verbs: [get, list, watch]
---
# Not aggregated: a user who can write a DataPolicy can override its gates. Bind it in the namespaces where a team should.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: perdure-edit-policies }
rules:
  - apiGroups: [perdure.dev]
    resources: [datapolicies, backupschedules, standbys]
    verbs: [get, list, watch, create, update, patch, delete]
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
