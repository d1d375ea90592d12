{{- /* Not in crds/, which Helm never upgrades. Kept at removal: with them would go all policies, and their Services. */}}
{{- if .Values.definitions }}
{{- range $path, $_ := .Files.Glob "definitions/*.yaml" }}
{{- $kept := dict "metadata" (dict "annotations" (dict "helm.sh/resource-policy" "keep")) }}
---
{{ merge ($.Files.Get $path | fromYaml) $kept | toYaml }}
{{- end }}
{{- end }}
