# Three MariaDB members in a Galera cluster, with a DataPolicy (docs/databases/mariadb-galera.md). There is no TLS. On another cluster,
# install the operator first.
# After a full stop, the member that Galera marked as safe bootstraps the cluster. If no member has that mark, `perdure why` names the
# member to bootstrap: set safe_to_bootstrap to 1 in its /var/lib/mysql/data/grastate.dat, and the start script does the rest.
apiVersion: v1
kind: Secret
metadata:
  name: mariadb-galera
stringData:
  # Letters, digits and hyphens, at most 32: the start script puts it into SQL.
  password: change-me
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mariadb-galera-scripts
data:
  start.sh: |
    set -e
    umask 077
    cd /var/lib/mysql
    export MYSQL_PWD="$MARIADB_ROOT_PASSWORD"
    ordinal=${POD_NAME##*-}
    if [ "$ordinal" = 0 ] && [ ! -d data ]; then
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
    mkdir -p data
    saved() { sed -n "s/^$1: *//p" data/grastate.dat 2>/dev/null | grep -v '^00000000-' || :; }
    uuid=$(saved uuid)
    # After a crash, only InnoDB knows the member's position.
    if [ -n "$uuid" ] && [ "$(saved seqno)" = -1 ]; then
      seqno=$(mariadbd "$@" --wsrep-recover --skip-networking 2>&1 | sed -n "s/.*Recovered position: $uuid:\([0-9]*\).*/\1/p")
      sed -i "s/^seqno:.*/seqno: ${seqno:--1}/" data/grastate.dat
    fi
    # Prints the UUID and the position of each peer that is in a primary component. From 11.4, the client would
    # otherwise insist on TLS, which the peers lack during an upgrade from 10.11.
    clusters() {
      for peer in 0 1 2; do
        mariadb --user=root --host="mariadb-galera-$peer.mariadb-galera" --skip-ssl-verify-server-cert --connect-timeout=2 \
          -e "SHOW STATUS LIKE 'wsrep%'" 2>/dev/null |
          awk '{ s[$1] = $2 } END { if (s["wsrep_cluster_status"] == "Primary") print s["wsrep_cluster_state_uuid"], s["wsrep_last_committed"] }'
      done
    }
    # The container keeps running while the script waits, so that Perdure can read the saved state.
    trap exit TERM
    while :; do
      found=$(clusters)
      if [ -n "$found" ]; then
        # Joining replaces the member's data, so the member does not join a cluster that has another history or is behind.
        [ -n "$uuid" ] || break
        echo "$found" | awk -v uuid="$uuid" -v seqno="$(saved seqno)" '$1 != uuid || $2 < seqno { exit 1 }' && break
        echo 'Not joining: this member has data that the running cluster lacks.'
      elif { [ -n "$uuid" ] && [ "$(saved safe_to_bootstrap)" = 1 ]; } || { [ "$ordinal" = 0 ] && [ ! -e data/grastate.dat ]; }; then
        set -- "$@" --wsrep-new-cluster
        break
      fi
      sleep 3
    done
    exec mariadbd "$@" --wsrep-node-address="$POD_IP"
---
apiVersion: v1
kind: Service
metadata:
  name: mariadb-galera
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: mariadb-galera
  ports:
    - { name: mysql, port: 3306 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mariadb-galera
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: mariadb-galera
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mariadb-galera
spec:
  serviceName: mariadb-galera
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: mariadb-galera
  template:
    metadata:
      labels:
        app.kubernetes.io/name: mariadb-galera
    spec:
      terminationGracePeriodSeconds: 120
      enableServiceLinks: false
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: mariadb-galera } }
      containers:
        - name: mariadb
          image: mariadb:10.11.19
          command: [sh, /scripts/start.sh]
          args:
            - --datadir=/var/lib/mysql/data
            - --socket=/tmp/mysql.sock
            - --pid-file=/tmp/mysql.pid
            - --skip-name-resolve
            - --binlog-format=ROW
            - --innodb-autoinc-lock-mode=2
            - --wsrep-on=ON
            - --wsrep-provider=/usr/lib/galera/libgalera_smm.so
            - --wsrep-cluster-address=gcomm://mariadb-galera-0.mariadb-galera,mariadb-galera-1.mariadb-galera,mariadb-galera-2.mariadb-galera
          env:
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: MARIADB_ROOT_PASSWORD, valueFrom: { secretKeyRef: { name: mariadb-galera, key: password } } }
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
        - { name: scripts, configMap: { name: mariadb-galera-scripts } }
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
  name: mariadb-galera
spec:
  services: { leader: mariadb-galera-primary }
