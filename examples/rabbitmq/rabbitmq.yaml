# Three RabbitMQ nodes with a DataPolicy (docs/databases/rabbitmq.md). On another cluster, install the operator first.
apiVersion: v1
kind: Secret
metadata:
  name: rabbitmq
stringData:
  password: change-me
  cookie: change-me-too
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: rabbitmq
data:
  rabbitmq.conf: |
    default_queue_type = quorum
    # A new node joins these. Their names depend on the namespace, which the server takes from its environment.
    cluster_formation.peer_discovery_backend = classic_config
    cluster_formation.classic_config.nodes.1 = rabbit@rabbitmq-0.$(DOMAIN)
    cluster_formation.classic_config.nodes.2 = rabbit@rabbitmq-1.$(DOMAIN)
    cluster_formation.classic_config.nodes.3 = rabbit@rabbitmq-2.$(DOMAIN)
---
apiVersion: v1
kind: Service
metadata:
  name: rabbitmq-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: rabbitmq
  ports:
    - { name: epmd, port: 4369 }
    - { name: distribution, port: 25672 }
---
apiVersion: v1
kind: Service
metadata:
  name: rabbitmq
spec:
  selector:
    app.kubernetes.io/name: rabbitmq
  ports:
    - { name: amqp, port: 5672 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rabbitmq
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: rabbitmq
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rabbitmq
spec:
  serviceName: rabbitmq-nodes
  replicas: 3
  # After a full outage, no member can become Ready without the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: rabbitmq
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rabbitmq
    spec:
      terminationGracePeriodSeconds: 120
      securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: rabbitmq
      containers:
        - name: rabbitmq
          image: rabbitmq:4.2.5
          # Erlang refuses a cookie that others can read, and fsGroup may have changed its mode.
          args:
            - sh
            - -c
            - |
              rm -f ~/.erlang.cookie && (umask 077; printf %s "$COOKIE" > ~/.erlang.cookie) && exec rabbitmq-server
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: DOMAIN, value: rabbitmq-nodes.$(NAMESPACE).svc.cluster.local }
            - { name: RABBITMQ_NODENAME, value: rabbit@$(POD_NAME).$(DOMAIN) }
            - { name: RABBITMQ_USE_LONGNAME, value: "true" }
            - { name: RABBITMQ_CONFIG_FILE, value: /config/rabbitmq.conf }
            - { name: RABBITMQ_DEFAULT_USER, value: admin }
            - { name: RABBITMQ_DEFAULT_PASS, valueFrom: { secretKeyRef: { name: rabbitmq, key: password } } }
            - { name: COOKIE, valueFrom: { secretKeyRef: { name: rabbitmq, key: cookie } } }
          ports: [{ name: amqp, containerPort: 5672 }]
          resources:
            requests: { cpu: 100m, memory: 512Mi }
          readinessProbe: { tcpSocket: { port: amqp }, periodSeconds: 5 }
          volumeMounts:
            - { name: data, mountPath: /var/lib/rabbitmq }
            - { name: config, mountPath: /config }
      volumes:
        - { name: config, configMap: { name: rabbitmq } }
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
  name: rabbitmq
spec: {}
