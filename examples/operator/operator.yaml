# `perdure operator` in a cluster that is not Perdure, with the rights it needs and no others (docs/operator.md). Build the image
# from the Dockerfile beside this file. Apply ../data-policy/definition.yaml and ../data-profile/definition.yaml first.
apiVersion: v1
kind: Namespace
metadata: { name: perdure }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: perdure-operator, namespace: perdure }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: perdure-operator }
rules:
  - apiGroups: [perdure.dev]
    resources: [datapolicies]
    verbs: [get, list, watch, patch]
  - apiGroups: [perdure.dev]
    resources: [datapolicies/status]
    verbs: [update]
  - apiGroups: [perdure.dev]
    resources: [dataprofiles]
    verbs: [list]
  # The partition is all that is written.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, patch, delete]
  # Those that a policy asks for, and owns.
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, create, update, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # To say by which authority the webhook below is known.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations]
    resourceNames: [perdure-operator]
    verbs: [get, list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: perdure-operator }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: perdure }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-operator }
---
# To ask members. Bind it in the namespaces of your databases instead, by RoleBindings, where the whole cluster is too much.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: perdure-ask-members }
rules:
  - apiGroups: [""]
    resources: [pods/proxy, pods/exec]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: perdure-ask-members }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: perdure }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-ask-members }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: perdure-operator, namespace: perdure }
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [perdure-operator]
    verbs: [get, update]
  # The keys of the webhook.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [perdure-operator-webhook]
    verbs: [get, list, watch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: perdure-operator, namespace: perdure }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: perdure }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: perdure-operator }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: perdure-operator, namespace: perdure }
spec:
  replicas: 2
  selector: { matchLabels: { app.kubernetes.io/name: perdure-operator } }
  template:
    metadata: { labels: { app.kubernetes.io/name: perdure-operator } }
    spec:
      serviceAccountName: perdure-operator
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app.kubernetes.io/name: perdure-operator } }
      containers:
        - name: operator
          image: example/perdure:0.1.0
          command: [perdure, operator, --webhook, "9443"]
          ports: [{ name: webhook, containerPort: 9443 }]
          readinessProbe: { tcpSocket: { port: webhook }, periodSeconds: 2 }
          # It answers until the Service leads here no more.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          resources: { requests: { cpu: 10m, memory: 96Mi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
---
# A drain must not take away all who could refuse it.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: perdure-operator, namespace: perdure }
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: { matchLabels: { app.kubernetes.io/name: perdure-operator } }
---
apiVersion: v1
kind: Service
metadata: { name: perdure-operator, namespace: perdure }
spec:
  selector: { app.kubernetes.io/name: perdure-operator }
  ports: [{ port: 443, targetPort: webhook }]
---
# What takes members away is asked about. Where no operator answers, nothing is held up.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: perdure-operator }
webhooks:
  - name: members.perdure.dev
    admissionReviewVersions: [v1]
    sideEffects: NoneOnDryRun
    failurePolicy: Ignore
    timeoutSeconds: 15
    clientConfig: { service: { name: perdure-operator, namespace: perdure } }
    rules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE], scope: Namespaced }
      - { apiGroups: [""], apiVersions: [v1], resources: [pods/eviction], operations: [CREATE], scope: Namespaced }
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, statefulsets/scale], operations: [UPDATE], scope: Namespaced }
    matchConditions:
      - name: not-by-a-node
        expression: "!request.userInfo.username.startsWith('system:node:')"
      - name: named-like-a-member
        expression: request.operation != 'CREATE' || request.name.matches('-[0-9]+$')
      - name: of-a-set
        expression: request.operation != 'DELETE' || (has(oldObject.metadata.ownerReferences) && oldObject.metadata.ownerReferences.exists(o, o.kind == 'StatefulSet'))
