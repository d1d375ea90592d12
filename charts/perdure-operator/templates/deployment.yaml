apiVersion: apps/v1
kind: Deployment
metadata: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }
spec:
  replicas: {{ .Values.replicas }}
  selector: { matchLabels: { app.kubernetes.io/name: perdure-operator } }
  template:
    metadata:
      labels: { app.kubernetes.io/name: perdure-operator }
      {{- if .Values.metrics }}
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8080" }
      {{- end }}
    spec:
      serviceAccountName: perdure-operator
      {{- include "perdure.pod" . | nindent 6 }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: perdure-operator } }
      containers:
        - name: operator
          command: [perdure, operator, --webhook, "9443", --job-image, {{ include "perdure.image" . }}{{ if .Values.metrics }}, --metrics, "8080"{{ end }}]
          ports:
            - { name: webhook, containerPort: 9443 }
            {{- if .Values.metrics }}
            - { name: metrics, containerPort: 8080 }
            {{- end }}
          readinessProbe: { httpGet: { scheme: HTTPS, port: webhook, path: /readyz }, periodSeconds: 5, timeoutSeconds: 5 }
          # Keep serving until the pod has left the Service's endpoints.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          {{- include "perdure.container" . | nindent 10 }}
---
# A drain must not evict every replica that could deny it.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: { matchLabels: { app.kubernetes.io/name: perdure-operator } }
