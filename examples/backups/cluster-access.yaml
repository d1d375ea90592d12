# What the jobs of schedule.yaml and backups.yaml need outside their namespace: a namespace for restore tests, and read access to cluster-scoped objects.
# Apply it once, without -n. It grants this to the jobs in the namespace default. For the jobs in another namespace, such as shop:
#   kubectl create rolebinding backups-shop -n restore-tests --role backups --serviceaccount shop:backups
#   kubectl create clusterrolebinding backups-shop --clusterrole backups --serviceaccount shop:backups
# Jobs that share restore-tests can read each other's restored data, and must not run at the same time.
# Reserved for restore tests, which overwrite and delete its contents.
apiVersion: v1
kind: Namespace
metadata: { name: restore-tests, labels: { perdure.dev/restore-test: "true" } }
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
    resources: [statefulsets, deployments, replicasets, poddisruptionbudgets, networkpolicies, roles, rolebindings]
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
  # To lend a shell to a database whose image has none.
  - apiGroups: [""]
    resources: [pods/ephemeralcontainers]
    verbs: [patch]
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
  # To find a class that does not retain the volumes of a test.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [list]
  - apiGroups: [perdure.dev]
    resources: [dataprofiles]
    verbs: [list]
  # A restore test looks for spare volumes that it could overwrite, and for nodes that enforce its NetworkPolicy.
  - apiGroups: [""]
    resources: [persistentvolumes, nodes]
    verbs: [get, list]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotclasses]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: backups }
subjects: [{ kind: ServiceAccount, name: backups, namespace: default }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: backups }
