# Three etcd members with TLS, client certificates and a DataPolicy (docs/databases/etcd.md). On another cluster, install the
# operator first. Create the Secret before you apply this file:
#
#   openssl req -x509 -newkey rsa:2048 -nodes -days 365 -subj /O=etcd -keyout tls.key -out tls.crt -addext "subjectAltName=\
#   DNS:etcd-secure-0.etcd-secure,DNS:etcd-secure-1.etcd-secure,DNS:etcd-secure-2.etcd-secure,DNS:etcd-secure,IP:127.0.0.1"
#   kubectl create secret generic etcd-secure --from-file=tls.key --from-file=tls.crt --from-file=ca.crt=tls.crt \
#     --from-literal=password="$(openssl rand -hex 16)"
#
# Then turn authentication on with `etcdctl user add root`, with that password, and `etcdctl auth enable`.
apiVersion: v1
kind: Service
metadata:
  name: etcd-secure
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: etcd-secure
  ports:
    - { name: client, port: 2379 }
    - { name: peer, port: 2380 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd-secure
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-secure
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd-secure
spec:
  serviceName: etcd-secure
  replicas: 3
  # No member is Ready without a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-secure
  template:
    metadata:
      labels:
        app.kubernetes.io/name: etcd-secure
    spec:
      terminationGracePeriodSeconds: 60
      enableServiceLinks: false
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: etcd-secure } }
      containers:
        - name: etcd
          image: quay.io/coreos/etcd:v3.5.21
          env:
            - { name: ETCD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: ETCD_DATA_DIR, value: /var/lib/etcd/data }
            - { name: ETCD_LISTEN_CLIENT_URLS, value: "https://0.0.0.0:2379" }
            - { name: ETCD_LISTEN_PEER_URLS, value: "https://0.0.0.0:2380" }
            - { name: ETCD_ADVERTISE_CLIENT_URLS, value: "https://$(ETCD_NAME).etcd-secure:2379" }
            - { name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "https://$(ETCD_NAME).etcd-secure:2380" }
            - { name: ETCD_INITIAL_CLUSTER_STATE, value: new }
            - name: ETCD_INITIAL_CLUSTER
              value: "etcd-secure-0=https://etcd-secure-0.etcd-secure:2380,etcd-secure-1=https://etcd-secure-1.etcd-secure:2380,\
                etcd-secure-2=https://etcd-secure-2.etcd-secure:2380"
            - { name: ETCD_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381" }
            - { name: ETCD_CERT_FILE, value: /tls/tls.crt }
            - { name: ETCD_KEY_FILE, value: /tls/tls.key }
            - { name: ETCD_TRUSTED_CA_FILE, value: /tls/ca.crt }
            - { name: ETCD_CLIENT_CERT_AUTH, value: "true" }
            - { name: ETCD_PEER_CERT_FILE, value: /tls/tls.crt }
            - { name: ETCD_PEER_KEY_FILE, value: /tls/tls.key }
            - { name: ETCD_PEER_TRUSTED_CA_FILE, value: /tls/ca.crt }
            - { name: ETCD_PEER_CLIENT_CERT_AUTH, value: "true" }
            # The image has no shell, so Perdure's etcdctl takes its login from here.
            - { name: ETCDCTL_USER, value: root }
            - { name: ETCDCTL_PASSWORD, valueFrom: { secretKeyRef: { name: etcd-secure, key: password } } }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
            - { name: metrics, containerPort: 2381 }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
          readinessProbe:
            httpGet: { path: /health, port: metrics }
            periodSeconds: 3
            timeoutSeconds: 3
          volumeMounts:
            - { name: data, mountPath: /var/lib/etcd }
            - { name: tls, mountPath: /tls, readOnly: true }
      volumes:
        - { name: tls, secret: { secretName: etcd-secure } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
---
apiVersion: perdure.dev/v1alpha1
kind: DataPolicy
metadata:
  name: etcd-secure
spec: {}
