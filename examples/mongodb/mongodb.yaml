# A MongoDB replica set of three members with a DataPolicy (docs/databases/mongodb.md). On another cluster, install the operator first.
# Clients connect to mongodb://mongodb-0.mongodb,mongodb-1.mongodb,mongodb-2.mongodb/?replicaSet=rs0. There is no TLS.
apiVersion: v1
kind: Secret
metadata:
  name: mongodb
stringData:
  password: change-me
  # Members authenticate to each other with this key. Generate one with `openssl rand -base64 756`.
  key: changeMeToo
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mongodb-scripts
data:
  start.sh: |
    set -e
    # mongod rejects a key file that its group can read.
    rm -f /tmp/key
    install -m 400 /secret/key /tmp/key
    export DOMAIN="mongodb.$POD_NAMESPACE.svc.cluster.local"
    (until HOME=/tmp mongosh --nodb --quiet /scripts/join.js; do sleep 3; done) &
    exec mongod --replSet rs0 --keyFile /tmp/key --bind_ip_all --dbpath /data/db --wiredTigerCacheSizeGB 0.25
  # Runs at each start until it succeeds. It adds this member to the replica set. If there is none, mongodb-0 creates it.
  join.js: |
    const { POD_NAME, DOMAIN, MONGO_INITDB_ROOT_USERNAME: user, MONGO_INITDB_ROOT_PASSWORD: pwd } = process.env;
    const self = `${POD_NAME}.${DOMAIN}:27017`;
    const open = (host) => new Mongo(`mongodb://${host}/?directConnection=true&serverSelectionTimeoutMS=5000`).getDB('admin');
    const local = open('127.0.0.1');
    function existingSet() {
      for (const ordinal of [0, 1, 2])
        try {
          const hello = open(`mongodb-${ordinal}.${DOMAIN}`).hello();
          if (hello.setName) return hello;
        } catch {}
    }
    if (!local.hello().setName) {
      const found = existingSet();
      if (found?.primary) {
        const primary = open(found.primary);
        primary.auth(user, pwd);
        const { config } = primary.runCommand({ replSetGetConfig: 1 });
        if (config.members.some(({ host }) => host === self)) quit(0);
        config.members.push({ _id: Math.max(...config.members.map(({ _id }) => _id)) + 1, host: self });
        primary.runCommand({ replSetReconfig: { ...config, version: config.version + 1 } });
        quit(0);
      }
      if (found || POD_NAME !== 'mongodb-0') quit(1);
      local.runCommand({ replSetInitiate: { _id: 'rs0', members: [{ _id: 0, host: self }] } });
    }
    if (POD_NAME === 'mongodb-0')
      try {
        local.auth(user, pwd);
      } catch {
        // Allowed from localhost until the first user exists.
        local.createUser({ user, pwd, roles: ['root'] });
      }
---
apiVersion: v1
kind: Service
metadata:
  name: mongodb
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: mongodb
  ports:
    - { name: mongodb, port: 27017 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mongodb
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: mongodb
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mongodb
spec:
  serviceName: mongodb
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: mongodb
  template:
    metadata:
      labels:
        app.kubernetes.io/name: mongodb
    spec:
      terminationGracePeriodSeconds: 60
      enableServiceLinks: false
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: mongodb } }
      containers:
        - name: mongodb
          image: mongo:7.0.34
          command: [sh, /scripts/start.sh]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: MONGO_INITDB_ROOT_USERNAME, value: root }
            - { name: MONGO_INITDB_ROOT_PASSWORD, valueFrom: { secretKeyRef: { name: mongodb, key: password } } }
          ports:
            - { name: mongodb, containerPort: 27017 }
          resources:
            requests: { cpu: 100m, memory: 1Gi }
          # Starting mongosh for each probe is costly. The DataPolicy checks the replica set state.
          readinessProbe:
            tcpSocket: { port: mongodb }
            periodSeconds: 3
          volumeMounts:
            - { name: data, mountPath: /data/db }
            - { name: scripts, mountPath: /scripts }
            - { name: secret, mountPath: /secret }
      volumes:
        - { name: scripts, configMap: { name: mongodb-scripts } }
        - { name: secret, secret: { secretName: mongodb, items: [{ key: key, path: key }] } }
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
  name: mongodb
spec: {}
