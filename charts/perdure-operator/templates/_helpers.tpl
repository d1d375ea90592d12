{{- define "perdure.pod" -}}
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The namespaces that the webhooks see. */}}
{{- define "perdure.scope" }}
{{- with .Values.namespaces | default .Values.excludedNamespaces }}
    namespaceSelector:
      matchExpressions: [{ key: kubernetes.io/metadata.name, operator: {{ if $.Values.namespaces }}In{{ else }}NotIn{{ end }}, values: {{ toJson . }} }]
{{- end }}
{{- end }}

{{- /* Not empty if the operator is bound in all namespaces. Unless the value is set, an installation stays as it is. */}}
{{- define "perdure.servesAll" }}
{{- if .Values.namespaces }}
{{- else if kindIs "bool" .Values.allNamespaces }}{{ if .Values.allNamespaces }}true{{ end }}
{{- else if and .Release.IsUpgrade (lookup "rbac.authorization.k8s.io/v1" "ClusterRoleBinding" "" "perdure-ask-members") }}true
{{- end }}
{{- end }}

{{- /* Takes a value and its default. Not empty if the result is true. */}}
{{- define "perdure.switch" }}
{{- if kindIs "bool" (index . 0) }}{{ if index . 0 }}true{{ end }}{{ else if index . 1 }}true{{ end }}
{{- end }}

{{- define "perdure.hasPrometheus" }}
{{- if and (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/ServiceMonitor") (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PrometheusRule") }}true{{ end }}
{{- end }}

{{- define "perdure.metrics" }}
{{- include "perdure.switch" (list .Values.metrics (include "perdure.hasPrometheus" .)) }}
{{- end }}

{{- define "perdure.image" -}}
{{- $repository := required "set image.repository to where you pushed the image (docs/operator.md)" .Values.image.repository -}}
{{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
{{- end }}

{{- define "perdure.container" -}}
image: {{ include "perdure.image" . }}
resources: {{ toJson .Values.resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{- define "perdure.afterRemoval" -}}
annotations:
  helm.sh/hook: post-delete
  helm.sh/hook-weight: {{ quote . }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{- /* Not empty if the CRD exists and belongs to no release or another one. Helm would refuse to install over it. */}}
{{- define "perdure.isForeign" -}}
{{- $release := (first .).Release }}
{{- with lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" (last .).metadata.name }}
{{- $owner := .metadata.annotations | default dict }}
{{- if or (ne (get $owner "meta.helm.sh/release-name") $release.Name) (ne (get $owner "meta.helm.sh/release-namespace") $release.Namespace) }}true{{ end }}
{{- end }}
{{- end }}
