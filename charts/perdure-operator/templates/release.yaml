# After the operator is removed, this returns the rollouts of its StatefulSets to Kubernetes, and turns failover off.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: perdure-release
  namespace: {{ quote .Release.Namespace }}
  {{- include "perdure.afterRemoval" 0 | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: perdure-release
  {{- include "perdure.afterRemoval" 0 | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, patch]
  # To end the wait for standbys of the databases that had failover.
  - { apiGroups: [""], resources: [pods], verbs: [get, list] }
  - { apiGroups: [""], resources: [pods/exec], verbs: [get, create] }
  - { apiGroups: [""], resources: [persistentvolumeclaims, configmaps], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: perdure-release
  {{- include "perdure.afterRemoval" 1 | nindent 2 }}
subjects: [{ kind: ServiceAccount, name: perdure-release, namespace: {{ quote .Release.Namespace }} }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-release }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: perdure-release
  namespace: {{ quote .Release.Namespace }}
  {{- include "perdure.afterRemoval" 2 | nindent 2 }}
spec:
  backoffLimit: 1
  template:
    spec:
      serviceAccountName: perdure-release
      restartPolicy: Never
      {{- /* The chart's own PriorityClass is gone by now. */}}
      {{- if and .Values.priorityClassName (ne (toString .Values.priorityClassName) "perdure-operator") }}
      priorityClassName: {{ quote .Values.priorityClassName }}
      {{- end }}
      {{- include "perdure.pod" . | nindent 6 }}
      containers:
        - name: release
          command: [perdure, operator, --release]
          {{- include "perdure.container" . | nindent 10 }}
