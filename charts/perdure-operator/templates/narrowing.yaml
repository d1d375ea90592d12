{{- /* Refuses an upgrade that would exclude a namespace whose policies or schedules work now. */}}
{{- if and .Release.IsUpgrade (not .Values.namespaces) }}
{{- with (lookup "admissionregistration.k8s.io/v1" "ValidatingWebhookConfiguration" "" "perdure-operator").webhooks }}
{{- $terms := dig "namespaceSelector" "matchExpressions" list (first .) }}
{{- range $namespace := $.Values.excludedNamespaces }}
{{- $served := true }}
{{- range $terms }}
{{- if and (eq .key "kubernetes.io/metadata.name") (ne (eq .operator "In") (has $namespace .values)) }}{{ $served = false }}{{ end }}
{{- end }}
{{- range $kind := list "DataPolicy" "BackupSchedule" }}
{{- if and $served ($.Capabilities.APIVersions.Has (print "perdure.dev/v1alpha1/" $kind)) }}
{{- if (lookup "perdure.dev/v1alpha1" $kind $namespace "").items }}
{{- fail (printf "a %s in %s would stop working. Remove the namespace from the value excludedNamespaces, or delete the %s first" $kind $namespace $kind) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- /* Refuses an upgrade that would remove the only binding through which a policy or schedule works. */}}
{{- if and .Release.IsUpgrade (not (include "perdure.servesAll" .)) }}
{{- $rbac := "rbac.authorization.k8s.io/v1" }}
{{- range $kind := list "DataPolicy" "BackupSchedule" }}
{{- if $.Capabilities.APIVersions.Has (print "perdure.dev/v1alpha1/" $kind) }}
{{- range (lookup "perdure.dev/v1alpha1" $kind "" "").items }}
{{- $namespace := .metadata.namespace }}
{{- $served := and (not (has $namespace $.Values.excludedNamespaces)) (lookup $rbac "ClusterRoleBinding" "" "perdure-ask-members") }}
{{- $stays := has $namespace $.Values.namespaces }}
{{- range (lookup $rbac "RoleBinding" $namespace "").items }}
{{- if eq .roleRef.name "perdure-ask-members" }}
{{- $served = true }}
{{- if and (not $.Values.namespaces) (ne .metadata.name "perdure-ask-members") }}{{ $stays = true }}{{ end }}
{{- end }}
{{- end }}
{{- if and $served (not $stays) }}
{{- fail (printf "a %s in %s would stop working. Add the namespace to the value namespaces. Without that value, first run: kubectl -n %s create rolebinding perdure-operator-access --clusterrole perdure-ask-members --serviceaccount %s:perdure-operator" $kind $namespace $namespace $.Release.Namespace) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
