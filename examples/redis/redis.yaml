# Five Redis members with Sentinel sidecars and a DataPolicy (docs/data-policies.md). Sentinel handles failover. Clients query
# it for the leader, or use the Service redis-leader. On another cluster, install the operator first.
apiVersion: v1
kind: Secret
metadata:
  name: redis
stringData:
  password: change-me
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-scripts
data:
  # Finds the leader: from the running Sentinels, else from our saved Sentinel state, else the first member. The newest epoch wins.
  leader.sh: |
    self=$POD_NAME.redis
    claims() {
      echo -1 redis-0.redis
      [ ! -s /data/sentinel.conf ] ||
        awk '$2 == "monitor" { host = $4 } $2 == "config-epoch" { epoch = $4 } END { print epoch + 0, host }' /data/sentinel.conf
      for peer in $(getent ahosts redis | awk '$2 == "STREAM" { print $1 }'); do
        timeout 2 redis-cli -h "$peer" -p 26379 SENTINEL master main 2>/dev/null |
          awk 'key == "ip" { host = $0 } key == "config-epoch" { print $0, host } { key = $0 }'
      done
    }
    until getent hosts "$self" > /dev/null; do sleep 1; done
    leader=$(claims | sort -n | tail -n 1 | cut -d ' ' -f 2)
    password=$(printf %s "$REDISCLI_AUTH" | sed 's/["\\]/\\&/g')
    umask 077
  redis.sh: |
    . /scripts/leader.sh
    cat > /data/redis.conf <<EOF
    dir /data
    appendonly yes
    requirepass "$password"
    masterauth "$password"
    replica-announce-ip $self
    repl-diskless-sync-delay 0
    min-replicas-to-write 1
    EOF
    [ "$leader" = "$self" ] || echo "replicaof $leader 6379" >> /data/redis.conf
    # Restored from a backup. With the append-only file enabled, Redis would ignore the dump and start empty.
    if [ -e /data/dump.rdb ] && [ ! -e /data/appendonlydir/appendonly.aof.manifest ]; then
      echo 'appendonly no' >> /data/redis.conf
      (until [ "$(redis-cli PING 2>&1)" = PONG ]; do sleep 1; done; redis-cli CONFIG SET appendonly yes) &
    fi
    exec redis-server /data/redis.conf
  # A Sentinel keeps its id, its votes and its peers in this file, so we write it only once.
  sentinel.sh: |
    . /scripts/leader.sh
    [ -s /data/sentinel.conf ] || cat > /data/sentinel.conf <<EOF
    requirepass "$password"
    sentinel resolve-hostnames yes
    sentinel announce-hostnames yes
    sentinel announce-ip $self
    sentinel monitor main $leader 6379 2
    sentinel auth-pass main "$password"
    sentinel down-after-milliseconds main 10000
    sentinel failover-timeout main 20000
    sentinel parallel-syncs main 4
    EOF
    exec redis-server /data/sentinel.conf --sentinel
---
apiVersion: v1
kind: Service
metadata:
  name: redis
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: redis
  ports:
    - { name: redis, port: 6379 }
    - { name: sentinel, port: 26379 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: redis
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis
spec:
  serviceName: redis
  replicas: 5
  # After a full outage, the leader may have any ordinal.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: redis
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redis
    spec:
      terminationGracePeriodSeconds: 60
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: redis } }
      containers:
        - name: redis
          image: redis:7.2.8
          command: [sh, /scripts/redis.sh]
          env: &env
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: REDISCLI_AUTH, valueFrom: { secretKeyRef: { name: redis, key: password } } }
          ports: [{ name: redis, containerPort: 6379 }]
          resources:
            requests: { cpu: 50m, memory: 128Mi }
          readinessProbe:
            exec: { command: [sh, -c, "redis-cli ROLE | grep -qxE 'master|connected'"] }
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts: &mounts
            - { name: data, mountPath: /data }
            - { name: scripts, mountPath: /scripts }
        - name: sentinel
          image: redis:7.2.8
          command: [sh, /scripts/sentinel.sh]
          env: *env
          ports: [{ name: sentinel, containerPort: 26379 }]
          resources:
            requests: { cpu: 10m, memory: 32Mi }
          readinessProbe: { tcpSocket: { port: sentinel }, periodSeconds: 5 }
          volumeMounts: *mounts
      volumes:
        - { name: scripts, configMap: { name: redis-scripts } }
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
  name: redis
spec:
  services: { leader: redis-leader, follower: redis-followers }
