# Cassandra in three racks, one StatefulSet each, with a DataPolicy (docs/databases/cassandra.md). On another cluster, install
# the operator first. There is no TLS or authentication: any client that reaches a node has full access.
#
# In production, pin each rack to a zone with a nodeSelector. Add nodes to one rack at a time. After a scale-down, delete the
# claim of the removed member: a decommissioned volume cannot rejoin.
apiVersion: v1
kind: Service
metadata:
  name: cassandra
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: cassandra
  ports:
    - { name: peer, port: 7000 }
    - { name: cql, port: 9042 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cassandra
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: cassandra
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cassandra
data:
  CASSANDRA_CLUSTER_NAME: example
  CASSANDRA_SEEDS: cassandra-a-0.cassandra,cassandra-b-0.cassandra,cassandra-c-0.cassandra
  CASSANDRA_ENDPOINT_SNITCH: GossipingPropertyFileSnitch
  CASSANDRA_DC: dc1
  MAX_HEAP_SIZE: 512M
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cassandra-a
spec:
  serviceName: cassandra
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: cassandra, rack: a }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cassandra, rack: a }
    spec:
      terminationGracePeriodSeconds: 300
      enableServiceLinks: false
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: cassandra } }
      containers:
        - name: cassandra
          image: cassandra:5.0.6
          envFrom:
            - configMapRef: { name: cassandra }
          env:
            - { name: CASSANDRA_RACK, value: a }
            - { name: CASSANDRA_LISTEN_ADDRESS, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          ports:
            - { name: peer, containerPort: 7000 }
            - { name: cql, containerPort: 9042 }
          resources:
            requests: { cpu: 250m, memory: 1Gi }
          readinessProbe:
            tcpSocket: { port: cql }
            periodSeconds: 3
            timeoutSeconds: 3
          volumeMounts:
            - { name: data, mountPath: /var/lib/cassandra }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cassandra-b
spec:
  serviceName: cassandra
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: cassandra, rack: b }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cassandra, rack: b }
    spec:
      terminationGracePeriodSeconds: 300
      enableServiceLinks: false
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: cassandra } }
      containers:
        - name: cassandra
          image: cassandra:5.0.6
          envFrom:
            - configMapRef: { name: cassandra }
          env:
            - { name: CASSANDRA_RACK, value: b }
            - { name: CASSANDRA_LISTEN_ADDRESS, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          ports:
            - { name: peer, containerPort: 7000 }
            - { name: cql, containerPort: 9042 }
          resources:
            requests: { cpu: 250m, memory: 1Gi }
          readinessProbe:
            tcpSocket: { port: cql }
            periodSeconds: 3
            timeoutSeconds: 3
          volumeMounts:
            - { name: data, mountPath: /var/lib/cassandra }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cassandra-c
spec:
  serviceName: cassandra
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: cassandra, rack: c }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cassandra, rack: c }
    spec:
      terminationGracePeriodSeconds: 300
      enableServiceLinks: false
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: cassandra } }
      containers:
        - name: cassandra
          image: cassandra:5.0.6
          envFrom:
            - configMapRef: { name: cassandra }
          env:
            - { name: CASSANDRA_RACK, value: c }
            - { name: CASSANDRA_LISTEN_ADDRESS, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          ports:
            - { name: peer, containerPort: 7000 }
            - { name: cql, containerPort: 9042 }
          resources:
            requests: { cpu: 250m, memory: 1Gi }
          readinessProbe:
            tcpSocket: { port: cql }
            periodSeconds: 3
            timeoutSeconds: 3
          volumeMounts:
            - { name: data, mountPath: /var/lib/cassandra }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
---
apiVersion: perdure.dev/v1alpha1
kind: DataPolicy
metadata:
  name: cassandra
spec:
  sets: [cassandra-a, cassandra-b, cassandra-c]
