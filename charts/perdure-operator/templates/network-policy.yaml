{{- if (.Values.networkPolicy).enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: perdure-operator, namespace: {{ quote .Release.Namespace }} }
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: perdure-operator } }
  policyTypes: [Ingress, Egress]
  ingress:
    - { ports: [{ port: {{ .Values.webhook.port }} }]{{ with .Values.networkPolicy.webhookFrom }}, from: {{ toJson . }}{{ end }} }
    {{- if include "perdure.metrics" . }}
    - { ports: [{ port: 8080 }]{{ with .Values.networkPolicy.metricsFrom }}, from: {{ toJson . }}{{ end }} }
    {{- end }}
  egress:
    - { {{ with .Values.networkPolicy.egressTo }}to: {{ toJson . }}{{ end }} }
{{- end }}
