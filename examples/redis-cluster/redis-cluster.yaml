# A Valkey Cluster of three shards with one replica each, and a DataPolicy (docs/databases/redis-cluster.md).
# For Redis, use the image redis, and the same commands with "redis-" for "valkey-". On another cluster, install the operator first.
apiVersion: v1
kind: Secret
metadata:
  name: redis-cluster
stringData:
  password: change-me
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-cluster-scripts
data:
  start.sh: |
    password=$(printf %s "$REDISCLI_AUTH" | sed 's/["\\]/\\&/g')
    umask 077
    cat > /data/valkey.conf <<EOF
    dir /data
    appendonly yes
    requirepass "$password"
    masterauth "$password"
    repl-diskless-sync-delay 0
    cluster-enabled yes
    cluster-announce-ip $POD_IP
    EOF
    sh /scripts/join.sh &
    exec valkey-server /data/valkey.conf
  # Pod addresses change, so a member introduces itself to the others after each start.
  join.sh: |
    peers() { getent ahostsv4 redis-cluster | awk '$2 == "STREAM" { print $1 }'; }
    until [ "$(valkey-cli PING 2>&1)" = PONG ]; do sleep 1; done
    if [ "$(valkey-cli CLUSTER NODES | wc -l)" -gt 1 ]; then
      for peer in $(peers); do valkey-cli CLUSTER MEET "$peer" 6379; done
    fi
---
apiVersion: v1
kind: Service
metadata:
  name: redis-cluster
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: redis-cluster
  ports:
    - { name: redis, port: 6379 }
    - { name: bus, port: 16379 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis-cluster
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: redis-cluster
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-cluster
spec:
  serviceName: redis-cluster
  replicas: 6
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: redis-cluster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redis-cluster
    spec:
      terminationGracePeriodSeconds: 60
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: redis-cluster } }
      containers:
        - name: valkey
          image: valkey/valkey:9.1.0
          command: [sh, /scripts/start.sh]
          env:
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: redis-cluster, key: password } } }
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: bus, containerPort: 16379 }
          resources:
            requests: { cpu: 50m, memory: 128Mi }
          readinessProbe:
            exec: { command: [sh, -c, "valkey-cli PING | grep -qx PONG"] }
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: scripts, mountPath: /scripts }
      volumes:
        - { name: scripts, configMap: { name: redis-cluster-scripts } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
# Assigns the slots, once.
apiVersion: batch/v1
kind: Job
metadata:
  name: redis-cluster-create
spec:
  template:
    spec:
      restartPolicy: OnFailure
      securityContext: { runAsUser: 999, runAsGroup: 999 }
      containers:
        - name: create
          image: valkey/valkey:9.1.0
          command:
            - sh
            - -c
            - |
              for ordinal in 0 1 2 3 4 5; do
                host=redis-cluster-$ordinal.redis-cluster
                until [ "$(valkey-cli -h $host PING 2>&1)" = PONG ]; do sleep 1; done
                set -- "$@" $host:6379
              done
              valkey-cli -h $host CLUSTER INFO | grep -q cluster_slots_assigned:16384 ||
                valkey-cli --cluster create "$@" --cluster-replicas 1 --cluster-yes
          env:
            - { name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: redis-cluster, key: password } } }
---
apiVersion: perdure.dev/v1alpha1
kind: DataPolicy
metadata:
  name: redis-cluster
spec: {}
