{{- define "perdure.growthWebhook" }}
{{- if (.Values.growth).manifests }}
  # Turns a larger size in a volumeClaimTemplate into a request to the operator.
  - name: resize.perdure.dev
    admissionReviewVersions: [v1]
    sideEffects: None
    # If a call fails, the API server rejects the new size as it does without the operator.
    failurePolicy: Ignore
    timeoutSeconds: 3
    clientConfig: { service: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }}, path: /resize } }
    {{- include "perdure.scope" . }}
    rules:
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [UPDATE], scope: Namespaced }
    matchConditions:
      - name: in-a-served-namespace
        expression: authorizer.serviceAccount('{{ $.Release.Namespace }}', 'perdure-operator').group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
      - name: opted-in
        expression: has(object.metadata.annotations) && 'perdure.dev/resize' in object.metadata.annotations
{{- end }}
{{- end }}
{{- define "perdure.growthRules" }}
{{- if or (.Values.growth).manifests (.Values.growth).automatic }}
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, patch] }
  # The journals of changes and restores, during which nothing grows.
  - { apiGroups: [""], resources: [configmaps], verbs: [get] }
  {{- if (.Values.growth).manifests }}
  # To recreate a StatefulSet around its pods, with a journal.
  - { apiGroups: [""], resources: [configmaps], verbs: [create, update, patch, delete] }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [create, delete] }
  - { apiGroups: [apps], resources: [controllerrevisions], verbs: [list] }
  {{- end }}
{{- end }}
{{- end }}
{{- if or (.Values.growth).manifests (.Values.growth).automatic }}
# The list of the StatefulSets that are being recreated.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: perdure-recreating, namespace: {{ quote $.Release.Namespace }} }
rules:
  - { apiGroups: [""], resources: [configmaps], verbs: [create] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [perdure-recreating], verbs: [get, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: perdure-recreating, namespace: {{ quote $.Release.Namespace }} }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: perdure-recreating }
{{- end }}
{{- if and (.Values.growth).automatic (include "perdure.servesAll" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: perdure-volume-usage }
rules:
  - { apiGroups: [""], resources: [nodes/proxy], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: perdure-volume-usage }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-volume-usage }
{{- end }}
