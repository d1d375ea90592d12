# PostgreSQL under Patroni, which elects the primary and keeps its state in ConfigMaps of this namespace. A commit is
# acknowledged once a second member has it. README.md explains how to run, update, back up and restore it.
#
# On another cluster, create a StorageClass with this name and your provisioner.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: patroni }
provisioner: perdure.dev/local
parameters: { scope: cluster }
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
---
apiVersion: v1
kind: Secret
metadata: { name: pg }
stringData:
  password: change-me
  replication-password: change-me-too
---
apiVersion: v1
kind: ConfigMap
metadata: { name: pg-settings }
data:
  patroni.yaml: |
    scope: pg
    kubernetes:
      labels: { app.kubernetes.io/name: patroni }
      scope_label: app.kubernetes.io/instance
      # The default in Patroni 3. Patroni 4 defaults to "primary".
      leader_label_value: master
    bootstrap:
      initdb: [data-checksums, { encoding: UTF8 }]
      # Read only at bootstrap. Use patronictl edit-config afterwards.
      dcs:
        ttl: 30
        loop_wait: 5
        retry_timeout: 10
        synchronous_mode: true
        synchronous_mode_strict: true
        # The primary keeps its role while it can reach all members, even if the API server is down.
        failsafe_mode: true
        postgresql:
          use_pg_rewind: true
          parameters:
            # Every member keeps this much WAL for "perdure backup --log". The slot of a stopped member retains at most 2GB.
            wal_keep_size: 1GB
            max_slot_wal_keep_size: 2GB
    postgresql:
      use_unix_socket: true
      pgpass: /run/postgresql/pgpass
      basebackup: { checkpoint: fast }
      parameters: { unix_socket_directories: /run/postgresql }
      pg_hba:
        - local all all trust
        - local replication all trust
        - host replication replicator all scram-sha-256
        - host all all all scram-sha-256
    watchdog: { mode: "off" }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: pg }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: pg }
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: pg }
subjects: [{ kind: ServiceAccount, name: pg }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: pg }
---
apiVersion: v1
kind: Service
metadata: { name: pg }
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: patroni, app.kubernetes.io/instance: pg }
  ports: [{ name: postgres, port: 5432 }]
---
# Patroni labels its pods by role.
apiVersion: v1
kind: Service
metadata: { name: pg-primary }
spec:
  selector: { app.kubernetes.io/name: patroni, app.kubernetes.io/instance: pg, role: master }
  ports: [{ name: postgres, port: 5432 }]
---
apiVersion: v1
kind: Service
metadata: { name: pg-replicas }
spec:
  selector: { app.kubernetes.io/name: patroni, app.kubernetes.io/instance: pg, role: replica }
  ports: [{ name: postgres, port: 5432 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: pg }
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app.kubernetes.io/name: patroni, app.kubernetes.io/instance: pg }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: pg }
spec:
  serviceName: pg
  replicas: 3
  # After a full outage, the only eligible leader can have any ordinal.
  podManagementPolicy: Parallel
  selector:
    matchLabels: &labels { app.kubernetes.io/name: patroni, app.kubernetes.io/instance: pg }
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: pg
      terminationGracePeriodSeconds: 120
      # One member per zone; a zone that is drained or lost does not count.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: { matchLabels: *labels }
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: patroni
          image: example/patroni:15.17
          args: [/etc/patroni/patroni.yaml]
          env:
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: PATRONI_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: PATRONI_KUBERNETES_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: PATRONI_RESTAPI_LISTEN, value: "$(POD_IP):8008" }
            - { name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(POD_IP):8008" }
            - { name: PATRONI_POSTGRESQL_LISTEN, value: "$(POD_IP):5432" }
            - { name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(POD_IP):5432" }
            - { name: PATRONI_POSTGRESQL_DATA_DIR, value: /var/lib/postgresql/data/pgdata }
            - { name: PATRONI_SUPERUSER_USERNAME, value: postgres }
            - { name: PATRONI_SUPERUSER_PASSWORD, valueFrom: { secretKeyRef: { name: pg, key: password } } }
            - { name: PATRONI_REPLICATION_USERNAME, value: replicator }
            - { name: PATRONI_REPLICATION_PASSWORD, valueFrom: { secretKeyRef: { name: pg, key: replication-password } } }
            - { name: PATRONICTL_CONFIG_FILE, value: /etc/patroni/patroni.yaml }
            - { name: PGHOST, value: /run/postgresql }
          ports:
            - { name: postgres, containerPort: 5432 }
            - { name: patroni, containerPort: 8008 }
          resources:
            requests: { cpu: 100m, memory: 512Mi }
            limits: { memory: 512Mi }
          readinessProbe:
            httpGet: { port: patroni, path: /readiness }
            periodSeconds: 2
            timeoutSeconds: 5
          # Both probes check only Patroni's main loop, so a long recovery of PostgreSQL is not cut short.
          startupProbe:
            httpGet: { port: patroni, path: /liveness }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: { port: patroni, path: /liveness }
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: data, mountPath: /var/lib/postgresql/data }
            - { name: settings, mountPath: /etc/patroni }
            - { name: run, mountPath: /run/postgresql }
      volumes:
        - { name: settings, configMap: { name: pg-settings } }
        - { name: run, emptyDir: {} }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOncePod]
        storageClassName: patroni
        resources: { requests: { storage: 10Gi } }
---
# Patroni's API has no password, so only the members may reach it. If your network plugin filters what
# the API server sends to pods, add its addresses to the second rule.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: pg }
spec:
  podSelector: &members
    matchLabels: { app.kubernetes.io/name: patroni, app.kubernetes.io/instance: pg }
  ingress:
    - ports: [{ port: 5432 }]
    - ports: [{ port: 8008 }]
      from: [{ podSelector: *members }]
---
apiVersion: perdure.dev/v1alpha1
kind: DataPolicy
metadata: { name: pg }
spec: {}
