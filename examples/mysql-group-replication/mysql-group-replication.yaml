# Three MySQL members in a single-primary group, with a DataPolicy (docs/databases/mysql-group-replication.md). On another cluster,
# install the operator first.
# The first member bootstraps the group once. After all members were down, bootstrap it yourself on the most advanced one.
apiVersion: v1
kind: Secret
metadata:
  name: mysql-group-replication
stringData:
  # Letters, digits and hyphens, at most 32: the start script puts it into SQL.
  password: change-me
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mysql-group-replication-scripts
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
    group=mysql-group-replication
    state() { sql "$@" -e "SELECT member_state FROM performance_schema.replication_group_members WHERE member_id = @@server_uuid"; }
    isOnline() { state "$@" | grep -qE 'ONLINE|RECOVERING'; }
    start() {
      ! isOnline || return 0
      [ "$(state)" != ERROR ] || sql -e 'STOP GROUP_REPLICATION; SET GLOBAL offline_mode = OFF'
      bootstrap=OFF
      if [ "$ordinal" = 0 ] && [ ! -e data/joined ] && ! isOnline -h "$group-1.$group" && ! isOnline -h "$group-2.$group"; then bootstrap=ON; fi
      sql <<SQL
    CHANGE REPLICATION SOURCE TO SOURCE_USER = 'root', SOURCE_PASSWORD = '$MYSQL_PWD' FOR CHANNEL 'group_replication_recovery';
    SET GLOBAL group_replication_bootstrap_group = $bootstrap;
    START GROUP_REPLICATION;
    SET GLOBAL group_replication_bootstrap_group = OFF;
    SQL
    }
    # A join can fail after START has returned, for example while the first member is still bootstrapping.
    join() {
      start || return 1
      touch data/joined
      while [ "$(state)" = RECOVERING ]; do sleep 2; done
      state | grep -qE 'ONLINE|OFFLINE'
    }
    (until join; do sleep 2; done) &
    exec mysqld "$@" --server-id=$((100 + ordinal)) --report-host="$POD_NAME.$group" \
      --group-replication-local-address="$POD_NAME.$group:3306" \
      --group-replication-group-seeds="$group-0.$group:3306,$group-1.$group:3306,$group-2.$group:3306"
---
apiVersion: v1
kind: Service
metadata:
  name: mysql-group-replication
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: mysql-group-replication
  ports:
    - { name: mysql, port: 3306 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mysql-group-replication
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: mysql-group-replication
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mysql-group-replication
spec:
  serviceName: mysql-group-replication
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: mysql-group-replication
  template:
    metadata:
      labels:
        app.kubernetes.io/name: mysql-group-replication
    spec:
      terminationGracePeriodSeconds: 120
      enableServiceLinks: false
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: mysql-group-replication } }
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
            - --super-read-only
            - --plugin-load-add=group_replication.so
            - --group-replication-group-name=6f1c1a52-7d3e-4b0a-9c55-2e8b1d4a7f90
            - --group-replication-start-on-boot=OFF
            - --group-replication-communication-stack=MYSQL
            - --group-replication-ssl-mode=REQUIRED
            - --group-replication-recovery-use-ssl=ON
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: MYSQL_ROOT_PASSWORD, valueFrom: { secretKeyRef: { name: mysql-group-replication, key: password } } }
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
        - { name: scripts, configMap: { name: mysql-group-replication-scripts } }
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
  name: mysql-group-replication
spec:
  services: { leader: mysql-group-replication-primary }
