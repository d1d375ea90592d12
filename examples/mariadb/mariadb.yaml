# A MariaDB primary (mariadb-0) and two replicas, with GTIDs, semisynchronous replication and a DataPolicy (docs/databases/mariadb.md).
# There is no failover: writes wait while mariadb-0 restarts. There is no TLS. On another cluster, install the operator first.
apiVersion: v1
kind: Secret
metadata:
  name: mariadb
stringData:
  # Letters, digits and hyphens, at most 32: the start script puts it into SQL.
  password: change-me
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mariadb-scripts
data:
  start.sh: |
    set -e
    umask 077
    cd /var/lib/mysql
    export MYSQL_PWD="$MARIADB_ROOT_PASSWORD"
    ordinal=${POD_NAME##*-}
    sql() { mariadb --user=root --socket=/tmp/mysql.sock --skip-column-names "$@"; }
    if [ ! -d data ]; then
      rm -rf new
      mariadb-install-db --no-defaults --datadir="$PWD/new" --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal
      mariadbd --no-defaults --bootstrap --datadir="$PWD/new" <<SQL
    DELETE FROM mysql.global_priv WHERE user = 'root' AND host <> 'localhost';
    FLUSH PRIVILEGES;
    ALTER USER root@localhost IDENTIFIED BY '$MYSQL_PWD';
    GRANT ALL ON *.* TO root@'%' IDENTIFIED BY '$MYSQL_PWD' WITH GRANT OPTION;
    SQL
      mv new data
    fi
    follow() {
      channels=$(sql -e 'SHOW SLAVE STATUS') || return
      [ -n "$channels" ] || sql <<SQL
    CHANGE MASTER TO MASTER_HOST = 'mariadb-0.mariadb', MASTER_USER = 'root', MASTER_PASSWORD = '$MYSQL_PWD',
      MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 2;
    START SLAVE;
    SQL
    }
    if [ "$ordinal" = 0 ]; then
      # A commit returns only once a replica has received it.
      set -- "$@" --rpl-semi-sync-master-enabled --rpl-semi-sync-master-timeout=86400000 --rpl-semi-sync-master-wait-point=AFTER_SYNC
    else
      set -- "$@" --rpl-semi-sync-slave-enabled --read-only
      (until follow; do sleep 2; done) &
    fi
    exec mariadbd "$@" --server-id=$((100 + ordinal))
---
apiVersion: v1
kind: Service
metadata:
  name: mariadb
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: mariadb
  ports:
    - { name: mysql, port: 3306 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mariadb
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: mariadb
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mariadb
spec:
  serviceName: mariadb
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: mariadb
  template:
    metadata:
      labels:
        app.kubernetes.io/name: mariadb
    spec:
      terminationGracePeriodSeconds: 120
      enableServiceLinks: false
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: mariadb } }
      containers:
        - name: mariadb
          image: mariadb:10.11.19
          command: [sh, /scripts/start.sh]
          args:
            - --datadir=/var/lib/mysql/data
            - --socket=/tmp/mysql.sock
            - --pid-file=/tmp/mysql.pid
            - --skip-name-resolve
            - --log-bin=binlog
            - --binlog-format=ROW
            - --log-slave-updates
            - --sync-binlog=1
            - --relay-log=relay
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: MARIADB_ROOT_PASSWORD, valueFrom: { secretKeyRef: { name: mariadb, key: password } } }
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
        - { name: scripts, configMap: { name: mariadb-scripts } }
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
  name: mariadb
spec:
  services: { leader: mariadb-primary }
