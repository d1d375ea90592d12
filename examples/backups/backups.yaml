# Every night a backup of sts/ledger-store, of which two weeks are kept, and every Sunday a restore of the newest one that reads its data
# and measures. A job that fails is there to see, and "perdure check" tells of backups that are late or never tested.
# Apply it in the namespace of the StatefulSet. The restore test and custom DataProfiles also need cluster-access.yaml.
# examples/patroni/backups.yaml also saves the log of its database, every five minutes.
# Perdure has the image; for another cluster it is yours: Node.js with the package perdure in it.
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
          securityContext: { runAsUser: 65532, fsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
          volumes:
            - { name: store, persistentVolumeClaim: { claimName: backups } }
          containers:
            - name: perdure
              image: example/perdure
              # A store that outlives the cluster: s3://BUCKET/PREFIX here and below, with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and
              # AWS_REGION or AWS_ENDPOINT_URL by envFrom. Then no volume is needed.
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
          securityContext: { runAsUser: 65532, fsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: backups }
subjects: [{ kind: ServiceAccount, name: backups }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: backups }
