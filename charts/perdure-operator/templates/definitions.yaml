{{- /* Not in crds/, which Helm never upgrades. Kept on uninstall, because deleting them would delete all policies and their Services. */}}
{{- if .Values.definitions }}
{{- range $path, $_ := .Files.Glob "definitions/*.yaml" }}
{{- $definition := $.Files.Get $path | fromYaml }}
{{- if not (include "perdure.isForeign" (list $ $definition)) }}
{{- $kept := dict "metadata" (dict "annotations" (dict "helm.sh/resource-policy" "keep")) }}
---
{{ merge $definition $kept | toYaml }}
{{- end }}
{{- end }}
{{- end }}
