{{- define "perdure.scaleUpRules" }}
{{- if or (.Values.scaleUp).claims (.Values.scaleUp).settings }}
  - { apiGroups: [""], resources: [configmaps], verbs: [get, create, patch] }
  {{- if (.Values.scaleUp).claims }}
  # To keep a claim under another name, with a journal and a record.
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, create, patch, delete] }
  - { apiGroups: [""], resources: [configmaps], verbs: [list, update, delete] }
  {{- end }}
{{- end }}
{{- end }}
{{- if (.Values.scaleUp).claims }}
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
{{- end }}
