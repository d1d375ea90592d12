{{- $monitoring := .Values.monitoring | default dict }}
{{- $byDefault := and (include "perdure.metrics" .) (include "perdure.hasPrometheus" .) }}
{{- if and (or $monitoring.serviceMonitor $monitoring.prometheusRule) (not (include "perdure.metrics" .)) }}
{{- fail "monitoring.serviceMonitor and monitoring.prometheusRule need metrics=true" }}
{{- end }}
{{- if include "perdure.switch" (list $monitoring.serviceMonitor $byDefault) }}
apiVersion: v1
kind: Service
metadata:
  name: perdure-operator-metrics
  namespace: {{ quote .Release.Namespace }}
  labels: { app.kubernetes.io/name: perdure-operator-metrics }
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: perdure-operator }
  ports: [{ name: metrics, port: 8080, targetPort: metrics }]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: { name: perdure-operator, namespace: {{ quote .Release.Namespace }}, labels: {{ $monitoring.labels | default dict | toJson }} }
spec:
  selector: { matchLabels: { app.kubernetes.io/name: perdure-operator-metrics } }
  # The labels namespace and pod must name the database, not the operator.
  endpoints: [{ port: metrics, honorLabels: true }]
{{- end }}
{{- if include "perdure.switch" (list $monitoring.prometheusRule $byDefault) }}
{{- $rules := .Files.Get "rules.yml" | replace "docs/alerts.md" ($monitoring.runbookUrl | default "docs/alerts.md") | fromYaml }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: { name: perdure-operator, namespace: {{ quote .Release.Namespace }}, labels: {{ $monitoring.labels | default dict | toJson }} }
spec:
  groups:
    {{- range $rules.groups }}
    {{- if eq .name "perdure" }}
    {{- list . | toYaml | nindent 4 }}
    {{- end }}
    {{- end }}
{{- end }}
