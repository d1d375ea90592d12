# Three Elasticsearch nodes with TLS, a password and a DataPolicy (docs/databases/elasticsearch.md). On another cluster, install the
# operator first. The nodes share one self-signed certificate. Create it before you apply this file:
#   openssl req -x509 -newkey rsa:2048 -nodes -days 365 -subj /CN=elasticsearch -keyout tls.key -out tls.crt
#   kubectl create secret tls elasticsearch-tls --cert=tls.crt --key=tls.key
#
# `perdure backup` needs a volume for snapshots that all nodes share, which few default StorageClasses offer. Create a
# ReadWriteMany claim named `snapshots` (on Perdure, in a class with `scope: cluster`). Then add to the pod template of the StatefulSet:
#   annotations:   backup.velero.io/backup-volumes-excludes: snapshots
#   env:           - { name: path.repo, value: /snapshots }
#   volumeMounts:  - { name: snapshots, mountPath: /snapshots }
#   volumes:       - { name: snapshots, persistentVolumeClaim: { claimName: snapshots } }
apiVersion: v1
kind: Secret
metadata:
  name: elasticsearch
stringData:
  password: change-me
---
apiVersion: v1
kind: Service
metadata:
  name: elasticsearch-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: elasticsearch
  ports:
    - { name: transport, port: 9300 }
---
apiVersion: v1
kind: Service
metadata:
  name: elasticsearch
spec:
  selector:
    app.kubernetes.io/name: elasticsearch
  ports:
    - { name: https, port: 9200 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: elasticsearch
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: elasticsearch
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: elasticsearch
spec:
  serviceName: elasticsearch-nodes
  replicas: 3
  # After a full outage, no member can become Ready without the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: elasticsearch
  template:
    metadata:
      labels:
        app.kubernetes.io/name: elasticsearch
    spec:
      terminationGracePeriodSeconds: 120
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: elasticsearch
      containers:
        - name: elasticsearch
          image: docker.elastic.co/elasticsearch/elasticsearch:8.19.4
          env:
            - { name: node.name, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: cluster.name, value: elasticsearch }
            - { name: network.host, value: 0.0.0.0 }
            - { name: discovery.seed_hosts, value: elasticsearch-nodes }
            # Memory mapping is faster, but needs vm.max_map_count=262144 on the nodes.
            - { name: node.store.allow_mmap, value: "false" }
            - { name: cluster.initial_master_nodes, value: "elasticsearch-0,elasticsearch-1,elasticsearch-2" }
            - { name: ES_JAVA_OPTS, value: -Xms512m -Xmx512m }
            - { name: ELASTIC_PASSWORD, valueFrom: { secretKeyRef: { name: elasticsearch, key: password } } }
            - { name: xpack.security.enabled, value: "true" }
            - { name: xpack.security.http.ssl.enabled, value: "true" }
            - { name: xpack.security.http.ssl.certificate, value: certs/tls.crt }
            - { name: xpack.security.http.ssl.key, value: certs/tls.key }
            - { name: xpack.security.transport.ssl.enabled, value: "true" }
            - { name: xpack.security.transport.ssl.certificate, value: certs/tls.crt }
            - { name: xpack.security.transport.ssl.key, value: certs/tls.key }
            - { name: xpack.security.transport.ssl.certificate_authorities, value: certs/tls.crt }
            - { name: xpack.security.transport.ssl.verification_mode, value: certificate }
          ports:
            - { name: http, containerPort: 9200 }
            - { name: transport, containerPort: 9300 }
          resources:
            requests: { cpu: 100m, memory: 1Gi }
          readinessProbe: { tcpSocket: { port: http }, periodSeconds: 5 }
          volumeMounts:
            - { name: data, mountPath: /usr/share/elasticsearch/data }
            - { name: certs, mountPath: /usr/share/elasticsearch/config/certs }
      volumes:
        - { name: certs, secret: { secretName: elasticsearch-tls } }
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
  name: elasticsearch
spec: {}
