# A MySQL primary (mysql-0) and two replicas, with GTIDs, semisynchronous replication and a DataPolicy (docs/databases/mysql.md).
# There is no failover: writes wait while mysql-0 restarts. On another cluster, install the operator first.
apiVersion: v1
kind: Secret
metadata:
  name: mysql
stringData:
  # Letters, digits and hyphens, at most 32: the start script puts it into SQL.
  password: change-me
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mysql-scripts
data:
  start.sh: |
    set -e
    umask 077
    cd /var/lib/mysql
    export MYSQL_PWD="$MYSQL_ROOT_PASSWORD"
    ordinal=${POD_NAME##*-}
    sql() { mysql --user=root --socket=/tmp/mysql.sock --skip-column-names "$@"; }
    if [ ! -d data ]; then
      cat > /tmp/users.sql <<SQL
    ALTER USER root@localhost IDENTIFIED BY '$MYSQL_PWD';
    CREATE USER root@'%' IDENTIFIED BY '$MYSQL_PWD';
    GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
    SQL
      rm -rf new
      mysqld --initialize-insecure --datadir="$PWD/new" --init-file=/tmp/users.sql
      rm /tmp/users.sql
      mv new data
    fi
    follow() {
      channels=$(sql -e 'SHOW REPLICA STATUS') || return
      [ -n "$channels" ] || sql <<SQL
    CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'mysql-0.mysql', SOURCE_USER = 'root', SOURCE_PASSWORD = '$MYSQL_PWD',
      SOURCE_AUTO_POSITION = 1, SOURCE_SSL = 1, SOURCE_CONNECT_RETRY = 2, SOURCE_RETRY_COUNT = 1000000;
    START REPLICA;
    SQL
    }
    if [ "$ordinal" = 0 ]; then
      # A commit returns only once a replica has received it.
      set -- "$@" --plugin-load-add=semisync_source.so --rpl-semi-sync-source-enabled --rpl-semi-sync-source-timeout=86400000
    else
      set -- "$@" --plugin-load-add=semisync_replica.so --rpl-semi-sync-replica-enabled --super-read-only
      (until follow; do sleep 2; done) &
    fi
    exec mysqld "$@" --server-id=$((100 + ordinal))
---
apiVersion: v1
kind: Service
metadata:
  name: mysql
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: mysql
  ports:
    - { name: mysql, port: 3306 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mysql
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: mysql
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mysql
spec:
  serviceName: mysql
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: mysql
  template:
    metadata:
      labels:
        app.kubernetes.io/name: mysql
    spec:
      terminationGracePeriodSeconds: 120
      enableServiceLinks: false
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: mysql } }
      containers:
        - name: mysql
          image: mysql:9.5.0
          command: [sh, /scripts/start.sh]
          args:
            - --datadir=/var/lib/mysql/data
            - --socket=/tmp/mysql.sock
            - --pid-file=/tmp/mysql.pid
            - --skip-name-resolve
            - --mysqlx=OFF
            - --gtid-mode=ON
            - --enforce-gtid-consistency=ON
            - --relay-log=relay
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: MYSQL_ROOT_PASSWORD, valueFrom: { secretKeyRef: { name: mysql, key: password } } }
          ports:
            - { name: mysql, containerPort: 3306 }
          resources:
            requests: { cpu: 100m, memory: 1Gi }
          readinessProbe:
            tcpSocket: { port: mysql }
            periodSeconds: 3
          volumeMounts:
            - { name: data, mountPath: /var/lib/mysql }
            - { name: scripts, mountPath: /scripts }
      volumes:
        - { name: scripts, configMap: { name: mysql-scripts } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 5Gi
---
apiVersion: perdure.dev/v1alpha1
kind: DataPolicy
metadata:
  name: mysql
spec:
  services: { leader: mysql-primary }
