{{- range $name, $server := .Values.servers }}
{{- if not $server.disabled }}
{{- $name = printf "%s-%s" $.Release.Name $name }}
{{- $labels := dict "app.kubernetes.io/instance" $.Release.Name ($server.label | default "app") $name | toJson }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }} }
spec: { selector: {{ $labels }}, ports: [{ port: 5432 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: {{ $name }}, labels: {{ $labels }} }
spec:
  replicas: {{ dig "replicas" 1 $server }}
  serviceName: {{ $name }}
  selector: { matchLabels: {{ $labels }} }
  template:
    metadata: { labels: {{ $labels }}, annotations: { round: {{ $server.round | default 0 | quote }} } }
    spec:
      terminationGracePeriodSeconds: 10
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999 }
      containers:
        - name: db
          image: {{ $.Values.image }}
          {{- if $server.primary }}
          command: [sh, -c, '[ -s $PGDATA/PG_VERSION ] || pg_basebackup -h {{ $server.primary }} -U postgres -R -c fast -D $PGDATA; chmod 700 $PGDATA; exec postgres']
          {{- end }}
          env:
            - { name: PGDATA, value: /data/{{ $server.directory | default "pg" }} }
            - { name: POSTGRES_DB, value: {{ $server.database | default "shop" }} }
            - { name: POSTGRES_PASSWORD, value: test }
            - { name: PGPASSWORD, value: test }
          readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 1 }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: {{ $server.size | default "1Gi" }} } } }
{{- end }}
{{- end }}
{{- range $name, $deployment := .Values.deployments }}
{{- if not $deployment.disabled }}
{{- $labels := dict "app.kubernetes.io/instance" $.Release.Name "app" $name | toJson }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ $.Release.Name }}-{{ $name }}, labels: {{ $labels }} }
spec:
  selector: { matchLabels: {{ $labels }} }
  template:
    metadata: { labels: {{ $labels }} }
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{ name: main, image: {{ quote $deployment.image }}, command: [sleep, infinity] }]
{{- end }}
{{- end }}
{{- if .Values.hook }}
---
apiVersion: batch/v1
kind: Job
metadata: { name: {{ .Release.Name }}-hook, annotations: { helm.sh/hook: post-upgrade } }
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: main, image: {{ quote .Values.image }}, command: [psql, --version] }]
{{- end }}
