# Redis 7.0, whose replicas know nothing of their master's migrations, with a password that needs quoting.
apiVersion: v1
kind: Service
metadata: { name: db }
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: db }
  ports: [{ name: redis, port: 6379 }, { name: bus, port: 16379 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  replicas: 6
  podManagementPolicy: Parallel
  selector: { matchLabels: { app.kubernetes.io/name: db } }
  template:
    metadata: { labels: { app.kubernetes.io/name: db } }
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: db
          image: redis:7.0
          # A power cut can leave an end of the append-only file that Redis refuses to load.
          command:
            - sh
            - -c
            - |
              for f in /data/appendonlydir/*.incr.aof; do [ ! -s $f ] || echo y | redis-check-aof --fix $f; done
              exec redis-server --dir /data --protected-mode no --appendonly yes --cluster-enabled yes \
                --cluster-node-timeout 8000 --repl-diskless-sync-delay 0 \
                --requirepass "$REDISCLI_AUTH" --masterauth "$REDISCLI_AUTH"
          env: [{ name: REDISCLI_AUTH, value: 'a "quoted" one' }]
          readinessProbe: { tcpSocket: { port: 6379 }, periodSeconds: 2 }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 200Mi } } }
---
apiVersion: perdure.dev/v1alpha1
kind: DataPolicy
metadata: { name: db }
spec: {}
