# Backs up sts/ledger-store every night, keeps two weeks of backups, and tests a restore of the newest one every Sunday.
# Apply it in the namespace of the StatefulSet, and cluster-access.yaml once. On another cluster it needs the operator.
apiVersion: perdure.dev/v1alpha1
kind: BackupSchedule
metadata: { name: ledger-store }
spec:
  # To survive the loss of the cluster, use s3://BUCKET/PREFIX or restic:REPOSITORY with credentialsSecret, and no storeClaim.
  store: /backups
  storeClaim: backups
  serviceAccountName: backups
  backup: { schedule: "0 2 * * *", withSecrets: true }
  test: { schedule: "0 4 * * 0", namespace: restore-tests }
  retention: { count: 3, age: 14d }
  objectives: { rpo: 26h, rto: 10m }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: backups }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 10Gi } }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: backups }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: backups }
rules:
  # The manifests.
  - apiGroups: [""]
    resources: [configmaps, persistentvolumeclaims, pods, serviceaccounts, services]
    verbs: [get, list]
  # For one workload, get with resourceNames is enough.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list]
  - apiGroups: [apps, autoscaling, batch, networking.k8s.io, perdure.dev, policy, rbac.authorization.k8s.io]
    resources:
      [statefulsets, deployments, daemonsets, horizontalpodautoscalers, cronjobs, ingresses, networkpolicies, datapolicies, backupschedules, poddisruptionbudgets, roles, rolebindings]
    verbs: [get, list]
  - apiGroups: [perdure.dev]
    resources: [backups, restores]
    verbs: [list, create, patch, delete]
  - apiGroups: [""]
    resources: [pods/exec, pods/proxy]
    verbs: [get, create]
  # To lend a shell to a database whose image has none.
  - apiGroups: [""]
    resources: [pods/ephemeralcontainers]
    verbs: [patch]
  # Only to copy claims: the movers, the lock, and the snapshots with their temporary claims.
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [create, delete, watch]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create, update, patch, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [get, create, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: backups }
subjects: [{ kind: ServiceAccount, name: backups }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: backups }
