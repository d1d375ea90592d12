# Backs up sts/ledger-store every night and keeps two weeks of backups. Tests a restore of the newest one every Sunday.
# Failed Jobs are kept for inspection, and "perdure check" reports backups that are late or untested.
# Apply it in the namespace of the StatefulSet. The restore test and custom DataProfiles also need cluster-access.yaml.
# examples/patroni/backups.yaml also saves the WAL of its database every five minutes.
# The image is built into Perdure. On another cluster, use the operator's image (docs/operator.md).
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: backups }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 10Gi } }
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
              command: [perdure, backup, sts/ledger-store, /backups, --with-secrets, --keep, "14"]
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
              command: [perdure, restore, /backups/ledger-store, --test-in, restore-tests]
              volumeMounts: [{ name: store, mountPath: /backups }]
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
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
  # To lend a shell to a database whose image has none.
  - apiGroups: [""]
    resources: [pods/ephemeralcontainers]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: backups }
subjects: [{ kind: ServiceAccount, name: backups }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: backups }
