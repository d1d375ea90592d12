# Three Sentinels in a separate StatefulSet, with a DataPolicy (docs/databases/redis-sentinel.md), and the two Redis members
# that they monitor. Clients ask the Sentinels for the master "main". On another cluster, install the operator first.
apiVersion: v1
kind: Secret
metadata:
  name: redis-sentinel
stringData:
  password: change-me
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-sentinel-scripts
data:
  # Finds the master: from the running Sentinels, else the first member. The newest epoch wins.
  master.sh: |
    claims() {
      echo -1 redis-data-0.redis-data
      for peer in $(getent ahosts redis-sentinel | awk '$2 == "STREAM" { print $1 }'); do
        timeout 2 redis-cli -h "$peer" -p 26379 SENTINEL master main 2>/dev/null |
          awk 'key == "ip" { host = $0 } key == "config-epoch" { print $0, host } { key = $0 }'
      done
    }
    until getent hosts "$self" > /dev/null; do sleep 1; done
    master=$(claims | sort -n | tail -n 1 | cut -d ' ' -f 2)
    password=$(printf %s "$REDISCLI_AUTH" | sed 's/["\\]/\\&/g')
    umask 077
  redis.sh: |
    self=$POD_NAME.redis-data
    # A member that has data must not guess: only the Sentinels know whether it is still the master.
    until [ ! -e /data/redis.conf ] || redis-cli -h redis-sentinel -p 26379 PING; do sleep 1; done
    . /scripts/master.sh
    cat > /data/redis.conf <<EOF
    dir /data
    appendonly yes
    requirepass "$password"
    masterauth "$password"
    replica-announce-ip $self
    repl-diskless-sync-delay 0
    EOF
    [ "$master" = "$self" ] || echo "replicaof $master 6379" >> /data/redis.conf
    exec redis-server /data/redis.conf
  # A Sentinel keeps its ID, its votes and its peers in this file, so we write it only once.
  sentinel.sh: |
    self=$POD_NAME.redis-sentinel
    . /scripts/master.sh
    [ -s /data/sentinel.conf ] || cat > /data/sentinel.conf <<EOF
    requirepass "$password"
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel announce-ip $self
    sentinel monitor main $master 6379 2
    sentinel auth-pass main "$password"
    sentinel down-after-milliseconds main 10000
    sentinel failover-timeout main 20000
    EOF
    exec redis-server /data/sentinel.conf --sentinel
---
apiVersion: v1
kind: Service
metadata:
  name: redis-data
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: redis-data
  ports: [{ name: redis, port: 6379 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis-data
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: redis-data
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-data
spec:
  serviceName: redis-data
  replicas: 2
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: redis-data
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redis-data
    spec:
      terminationGracePeriodSeconds: 60
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: redis-data } }
      containers:
        - name: redis
          image: redis:7.4.0
          command: [sh, /scripts/redis.sh]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: redis-sentinel, key: password } } }
          ports: [{ name: redis, containerPort: 6379 }]
          resources:
            requests: { cpu: 50m, memory: 128Mi }
          readinessProbe:
            exec: { command: [sh, -c, "redis-cli ROLE | grep -qxE 'master|connected'"] }
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: scripts, mountPath: /scripts }
      volumes:
        - { name: scripts, configMap: { name: redis-sentinel-scripts } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
apiVersion: v1
kind: Service
metadata:
  name: redis-sentinel
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: redis-sentinel
  ports: [{ name: sentinel, port: 26379 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis-sentinel
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: redis-sentinel
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-sentinel
spec:
  serviceName: redis-sentinel
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: redis-sentinel
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redis-sentinel
    spec:
      terminationGracePeriodSeconds: 60
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: redis-sentinel } }
      containers:
        - name: sentinel
          image: redis:7.4.0
          command: [sh, /scripts/sentinel.sh]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: redis-sentinel, key: password } } }
          ports: [{ name: sentinel, containerPort: 26379 }]
          resources:
            requests: { cpu: 10m, memory: 32Mi }
          readinessProbe: { tcpSocket: { port: sentinel }, periodSeconds: 5 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: scripts, mountPath: /scripts }
      volumes:
        - { name: scripts, configMap: { name: redis-sentinel-scripts } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
apiVersion: perdure.dev/v1alpha1
kind: DataPolicy
metadata:
  name: redis-sentinel
spec: {}
