# OpenSearch with three cluster managers and three data nodes under one DataPolicy (docs/databases/elasticsearch.md).
# The security plugin is off: configure it before you store real data. On another cluster, install the operator first.
#
# `perdure backup` needs a volume for snapshots that all nodes share, which few default StorageClasses offer. Create a
# ReadWriteMany claim named `snapshots` (on Perdure, in a class with `scope: cluster`). Then add to the pod template of both StatefulSets:
#   annotations:   backup.velero.io/backup-volumes-excludes: snapshots
#   env:           - { name: path.repo, value: /snapshots }
#   volumeMounts:  - { name: snapshots, mountPath: /snapshots }
#   volumes:       - { name: snapshots, persistentVolumeClaim: { claimName: snapshots } }
apiVersion: v1
kind: Service
metadata:
  name: opensearch-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: opensearch
  ports:
    - { name: transport, port: 9300 }
---
apiVersion: v1
kind: Service
metadata:
  name: opensearch
spec:
  selector:
    app.kubernetes.io/name: opensearch
  ports:
    - { name: http, port: 9200 }
---
# Without the security plugin, anything that can connect is an administrator.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: opensearch
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: opensearch
  ingress:
    - from: [{ podSelector: {} }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: opensearch
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: opensearch
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: opensearch-manager
spec:
  serviceName: opensearch-nodes
  replicas: 3
  # After a full outage, no member can become Ready without the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: opensearch
      app.kubernetes.io/instance: opensearch
      app.kubernetes.io/component: manager
  template:
    metadata:
      labels:
        app.kubernetes.io/name: opensearch
        app.kubernetes.io/instance: opensearch
        app.kubernetes.io/component: manager
    spec:
      terminationGracePeriodSeconds: 120
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: opensearch
              app.kubernetes.io/instance: opensearch
              app.kubernetes.io/component: manager
      containers:
        - name: opensearch
          image: opensearchproject/opensearch:3.5.0
          env:
            - { name: node.name, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: cluster.name, value: opensearch }
            - { name: network.host, value: 0.0.0.0 }
            - { name: discovery.seed_hosts, value: opensearch-nodes }
            # Memory mapping is faster, but needs vm.max_map_count=262144 on the nodes.
            - { name: node.store.allow_mmap, value: "false" }
            - { name: OPENSEARCH_JAVA_OPTS, value: -Xms512m -Xmx512m }
            - { name: DISABLE_SECURITY_PLUGIN, value: "true" }
            - { name: DISABLE_INSTALL_DEMO_CONFIG, value: "true" }
            - { name: node.roles, value: cluster_manager }
            - name: cluster.initial_cluster_manager_nodes
              value: opensearch-manager-0,opensearch-manager-1,opensearch-manager-2
          ports:
            - { name: http, containerPort: 9200 }
            - { name: transport, containerPort: 9300 }
          resources:
            requests: { cpu: 100m, memory: 1Gi }
          readinessProbe: { tcpSocket: { port: http }, periodSeconds: 5 }
          volumeMounts:
            - { name: data, mountPath: /usr/share/opensearch/data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: opensearch-data
spec:
  serviceName: opensearch-nodes
  replicas: 3
  # After a full outage, no member can become Ready without the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: opensearch
      app.kubernetes.io/instance: opensearch
      app.kubernetes.io/component: data
  template:
    metadata:
      labels:
        app.kubernetes.io/name: opensearch
        app.kubernetes.io/instance: opensearch
        app.kubernetes.io/component: data
    spec:
      terminationGracePeriodSeconds: 120
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: opensearch
              app.kubernetes.io/instance: opensearch
              app.kubernetes.io/component: data
      containers:
        - name: opensearch
          image: opensearchproject/opensearch:3.5.0
          env:
            - { name: node.name, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: cluster.name, value: opensearch }
            - { name: network.host, value: 0.0.0.0 }
            - { name: discovery.seed_hosts, value: opensearch-nodes }
            # Memory mapping is faster, but needs vm.max_map_count=262144 on the nodes.
            - { name: node.store.allow_mmap, value: "false" }
            - { name: OPENSEARCH_JAVA_OPTS, value: -Xms512m -Xmx512m }
            - { name: DISABLE_SECURITY_PLUGIN, value: "true" }
            - { name: DISABLE_INSTALL_DEMO_CONFIG, value: "true" }
            - { name: node.roles, value: "data,ingest" }
          ports:
            - { name: http, containerPort: 9200 }
            - { name: transport, containerPort: 9300 }
          resources:
            requests: { cpu: 100m, memory: 1Gi }
          readinessProbe: { tcpSocket: { port: http }, periodSeconds: 5 }
          volumeMounts:
            - { name: data, mountPath: /usr/share/opensearch/data }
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
  name: opensearch
spec:
  # In update order: a node cannot join a cluster manager of a later version.
  sets: [opensearch-data, opensearch-manager]
