# Backs up sts/pg every night and its WAL every five minutes. Tests a restore of both every Sunday.
# You can restore to any point in the last 13 days. WAL backups need a full backup, so take the first one now:
#   kubectl create job --from=cronjob/backup first
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: backups }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 200Gi } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: backup }
spec:
  schedule: "0 2 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        spec:
          serviceAccountName: backups
          restartPolicy: Never
          securityContext: { runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
          volumes:
            - { name: store, persistentVolumeClaim: { claimName: backups } }
          containers:
            - name: perdure
              image: example/perdure
              # To survive the loss of the cluster, use s3://BUCKET/PREFIX here and below. Set AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and
              # AWS_REGION or AWS_ENDPOINT_URL with envFrom. No volume is needed then.
              command: [perdure, backup, sts/pg, /backups, --with-secrets, --keep, "14"]
              volumeMounts: [{ name: store, mountPath: /backups }]
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: backup-log }
spec:
  schedule: "*/5 * * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 300
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 1800
      template:
        spec:
          serviceAccountName: backups
          restartPolicy: Never
          securityContext: { runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
          volumes:
            - { name: store, persistentVolumeClaim: { claimName: backups } }
          containers:
            - name: perdure
              image: example/perdure
              command: [perdure, backup, sts/pg, /backups, --log]
              volumeMounts: [{ name: store, mountPath: /backups }]
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: restore-test }
spec:
  schedule: "0 4 * * 0"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          serviceAccountName: backups
          restartPolicy: Never
          securityContext: { runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
          volumes:
            - { name: store, persistentVolumeClaim: { claimName: backups } }
          containers:
            - name: perdure
              image: example/perdure
              command: [perdure, restore, /backups/pg, --test-in, restore-tests, --storage-class, patroni-scratch]
              volumeMounts: [{ name: store, mountPath: /backups }]
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
---
# The members' StorageClass retains its volumes. Volumes of restore tests must be deleted.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: patroni-scratch }
provisioner: perdure.dev/local
volumeBindingMode: WaitForFirstConsumer
---
# Reserved for restore tests, which overwrite and delete its contents.
apiVersion: v1
kind: Namespace
metadata: { name: restore-tests, labels: { perdure.dev/restore-test: "true" } }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: backups }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: backups }
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps, secrets, serviceaccounts]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods, services]
    verbs: [list]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list]
  - apiGroups: [policy, networking.k8s.io, rbac.authorization.k8s.io, perdure.dev]
    resources: [poddisruptionbudgets, networkpolicies, roles, rolebindings, datapolicies]
    verbs: [get, list]
  - apiGroups: [perdure.dev]
    resources: [backups, restores]
    verbs: [list, create, patch, delete]
  - apiGroups: [""]
    resources: [pods/exec, pods/proxy]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: backups }
subjects: [{ kind: ServiceAccount, name: backups }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: backups }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: backups, namespace: restore-tests }
rules:
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # A restore test can grant the StatefulSet only the permissions listed here.
  - apiGroups: [""]
    resources: [configmaps, endpoints, persistentvolumeclaims, pods, secrets, serviceaccounts, services]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [apps, policy, networking.k8s.io, rbac.authorization.k8s.io]
    resources: [statefulsets, poddisruptionbudgets, networkpolicies, roles, rolebindings]
    verbs: [get, list, create, patch, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods/exec, pods/proxy]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: backups, namespace: restore-tests }
subjects: [{ kind: ServiceAccount, name: backups, namespace: default }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: backups }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: backups }
rules:
  - apiGroups: [storage.k8s.io, scheduling.k8s.io, rbac.authorization.k8s.io]
    resources: [storageclasses, priorityclasses, clusterroles]
    verbs: [get]
  - apiGroups: [perdure.dev]
    resources: [dataprofiles]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: backups }
subjects: [{ kind: ServiceAccount, name: backups, namespace: default }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: backups }
