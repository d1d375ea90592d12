# Three ZooKeeper servers with a DataPolicy (docs/databases/zookeeper.md). On another cluster, install the operator first.
# There is no TLS or authentication: any client that reaches a member has full access.
apiVersion: v1
kind: ConfigMap
metadata:
  name: zookeeper
data:
  zoo.cfg: |
    dataDir=/data
    clientPort=2181
    tickTime=2000
    initLimit=10
    syncLimit=5
    autopurge.purgeInterval=1
    admin.enableServer=false
    quorumListenOnAllIPs=true
    server.1=zookeeper-0.zookeeper:2888:3888
    server.2=zookeeper-1.zookeeper:2888:3888
    server.3=zookeeper-2.zookeeper:2888:3888
---
apiVersion: v1
kind: Service
metadata:
  name: zookeeper
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: zookeeper
  ports:
    - { name: client, port: 2181 }
    - { name: quorum, port: 2888 }
    - { name: election, port: 3888 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: zookeeper
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: zookeeper
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zookeeper
spec:
  serviceName: zookeeper
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: zookeeper
  template:
    metadata:
      labels:
        app.kubernetes.io/name: zookeeper
    spec:
      terminationGracePeriodSeconds: 60
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: zookeeper } }
      containers:
        - name: zookeeper
          image: zookeeper:3.8.4
          command:
            - sh
            - -c
            - |
              [ -s /data/myid ] || expr "${HOSTNAME##*-}" + 1 > /data/myid
              exec zkServer.sh start-foreground /conf/zoo.cfg
          env:
            # A member has a new address after a restart, so the others must not cache it for long.
            - { name: JVMFLAGS, value: -Dsun.net.inetaddr.ttl=2 }
            - { name: ZK_SERVER_HEAP, value: "256" }
          ports:
            - { name: client, containerPort: 2181 }
            - { name: quorum, containerPort: 2888 }
            - { name: election, containerPort: 3888 }
          resources:
            requests: { cpu: 100m, memory: 384Mi }
          readinessProbe: { tcpSocket: { port: client }, periodSeconds: 5 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /conf/zoo.cfg, subPath: zoo.cfg }
      volumes:
        - { name: config, configMap: { name: zookeeper } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 2Gi
---
apiVersion: perdure.dev/v1alpha1
kind: DataPolicy
metadata:
  name: zookeeper
spec: {}
