{{- if eq (toString .Values.priorityClassName) "perdure-operator" }}
# The operator is scheduled before ordinary pods, but never preempts one, which might be a database.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: perdure-operator }
value: 1000000
preemptionPolicy: Never
---
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }
spec:
  replicas: {{ .Values.replicas }}
  {{- if .Values.hostNetwork }}
  # A new pod may have no node with a free port until an old one has gone.
  strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }
  {{- end }}
  selector: { matchLabels: { app.kubernetes.io/name: perdure-operator } }
  template:
    metadata:
      labels: { app.kubernetes.io/name: perdure-operator }
      {{- if include "perdure.metrics" . }}
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8080" }
      {{- end }}
    spec:
      serviceAccountName: perdure-operator
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- include "perdure.pod" . | nindent 6 }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector: { matchLabels: { app.kubernetes.io/name: perdure-operator } }
      containers:
        - name: operator
          command: [perdure, operator, --webhook, {{ quote .Values.webhook.port }}, --job-image, {{ include "perdure.image" . }}{{ if include "perdure.metrics" . }}, --metrics, "8080"{{ end }}{{ range $name, $url := .Values.prometheus }}, --prometheus, {{ printf "%s=%s" $name $url | quote }}{{ end }}]
          ports:
            - { name: webhook, containerPort: {{ .Values.webhook.port }} }
            {{- if include "perdure.metrics" . }}
            - { name: metrics, containerPort: 8080 }
            {{- end }}
          startupProbe: { httpGet: { scheme: HTTPS, port: webhook, path: /livez }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150 }
          livenessProbe: { httpGet: { scheme: HTTPS, port: webhook, path: /livez }, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 }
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
