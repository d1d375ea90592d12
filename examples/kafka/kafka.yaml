# Kafka in KRaft mode with a DataPolicy (docs/databases/kafka.md). On another cluster, install the operator first.
# There is no TLS or authentication: any client that reaches a broker has full access.
#
# The three members of `kafka` are brokers and controllers. Their quorum is static, so that set cannot be scaled.
# For more capacity, scale `kafka-broker`.
apiVersion: v1
kind: Service
metadata:
  name: kafka
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: kafka
  ports:
    - { name: broker, port: 9092 }
    - { name: controller, port: 9093 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kafka
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: kafka
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kafka
data:
  # Generate your own with `kafka-storage.sh random-uuid`.
  CLUSTER_ID: c2FtcGxlLWthZmthLWlkMQ
  KAFKA_CONTROLLER_QUORUM_VOTERS: 0@kafka-0.kafka:9093,1@kafka-1.kafka:9093,2@kafka-2.kafka:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_LOG_DIRS: /var/lib/kafka/data/log
  KAFKA_DEFAULT_REPLICATION_FACTOR: "3"
  KAFKA_MIN_INSYNC_REPLICAS: "2"
  KAFKA_HEAP_OPTS: -Xms512m -Xmx512m
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka
spec:
  serviceName: kafka
  replicas: 3
  # No broker opens its port without a controller quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: kafka
      app.kubernetes.io/component: combined
  template:
    metadata:
      labels:
        app.kubernetes.io/name: kafka
        app.kubernetes.io/component: combined
    spec:
      terminationGracePeriodSeconds: 120
      # The image turns every KAFKA_* variable into a setting.
      enableServiceLinks: false
      securityContext: { fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: kafka } }
      containers:
        - name: kafka
          image: apache/kafka:4.0.2
          envFrom:
            - configMapRef: { name: kafka }
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - name: ORDINAL
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - { name: KAFKA_NODE_ID, value: "$(ORDINAL)" }
            - { name: KAFKA_PROCESS_ROLES, value: "broker,controller" }
            - { name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092,CONTROLLER://:9093" }
            - { name: KAFKA_ADVERTISED_LISTENERS, value: "PLAINTEXT://$(POD_NAME).kafka.$(NAMESPACE).svc:9092" }
          ports:
            - { name: broker, containerPort: 9092 }
            - { name: controller, containerPort: 9093 }
          resources:
            requests: { cpu: 250m, memory: 1Gi }
          readinessProbe:
            tcpSocket: { port: broker }
            periodSeconds: 3
            timeoutSeconds: 3
          volumeMounts:
            - { name: data, mountPath: /var/lib/kafka/data }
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
  name: kafka-broker
spec:
  serviceName: kafka
  replicas: 0
  # No broker opens its port without a controller quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: kafka
      app.kubernetes.io/component: broker
  template:
    metadata:
      labels:
        app.kubernetes.io/name: kafka
        app.kubernetes.io/component: broker
    spec:
      terminationGracePeriodSeconds: 120
      # The image turns every KAFKA_* variable into a setting.
      enableServiceLinks: false
      securityContext: { fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: kafka } }
      containers:
        - name: kafka
          image: apache/kafka:4.0.2
          envFrom:
            - configMapRef: { name: kafka }
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - name: ORDINAL
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - { name: KAFKA_NODE_ID, value: "10$(ORDINAL)" }
            - { name: KAFKA_PROCESS_ROLES, value: broker }
            - { name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092" }
            - { name: KAFKA_ADVERTISED_LISTENERS, value: "PLAINTEXT://$(POD_NAME).kafka.$(NAMESPACE).svc:9092" }
          ports:
            - { name: broker, containerPort: 9092 }
          resources:
            requests: { cpu: 250m, memory: 1Gi }
          readinessProbe:
            tcpSocket: { port: broker }
            periodSeconds: 3
            timeoutSeconds: 3
          volumeMounts:
            - { name: data, mountPath: /var/lib/kafka/data }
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
  name: kafka
spec:
  sets: [kafka, kafka-broker]
