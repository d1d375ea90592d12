# PostgreSQL under Patroni with a DataPolicy, reduced to what `perdure simulate` reads. A runnable version is in ../patroni.
apiVersion: perdure.dev/v1alpha1
kind: DataPolicy
metadata:
  name: orders
---
apiVersion: v1
kind: Service
metadata:
  name: orders
spec:
  clusterIP: None
  selector: { app: orders }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders
spec:
  serviceName: orders
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: orders }
  template:
    metadata:
      labels: { app: orders }
    spec:
      terminationGracePeriodSeconds: 120
      containers:
        - name: postgres
          image: patroni:17.4
          env: [{ name: PATRONI_SCOPE, value: orders }]
          resources:
            requests: { memory: 1Gi }
          readinessProbe:
            httpGet: { path: /readiness, port: 8008 }
            initialDelaySeconds: 20
          volumeMounts: [{ name: data, mountPath: /home/postgres }]
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
