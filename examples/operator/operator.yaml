# Runs `perdure operator` on another cluster with minimal permissions (docs/operator.md). Build the image
# from the Dockerfile beside this file. Install the CRDs first: perdure crds | kubectl apply -f -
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
    verbs: [get, list, watch]
  - apiGroups: [perdure.dev]
    resources: [datapolicies/status]
    verbs: [update]
  - apiGroups: [perdure.dev]
    resources: [dataprofiles, backups]
    verbs: [list]
  # To check at start-up that the CRDs are current.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      - backups.perdure.dev
      - backupschedules.perdure.dev
      - datapolicies.perdure.dev
      - dataprofiles.perdure.dev
      - restores.perdure.dev
      - standbys.perdure.dev
    verbs: [get]
  - apiGroups: [perdure.dev]
    resources: [backupschedules, standbys]
    verbs: [get, list, watch]
  - apiGroups: [perdure.dev]
    resources: [backupschedules/status, standbys/status]
    verbs: [update]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch]
  # To recognize lost and cordoned nodes.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # To write the CA bundle, the caller token and the list of protected StatefulSets.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations, mutatingwebhookconfigurations]
    resourceNames: [perdure-operator]
    verbs: [get, list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: perdure-operator }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: perdure }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-operator }
---
# Everything that changes a workload or runs a command. `perdure protect` binds it in the namespace of a database.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: perdure-ask-members }
rules:
  - apiGroups: [""]
    resources: [pods/proxy, pods/exec, pods/portforward]
    verbs: [get, create]
  # To lend a shell to a database whose image has none.
  - apiGroups: [""]
    resources: [pods/ephemeralcontainers]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
  # Before a restart: edited settings, a running change, and whether the pod may be evicted and created again.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list]
  # The Jobs of BackupSchedules and Standbys.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, create, delete]
  # To remove an override that was used.
  - apiGroups: [perdure.dev]
    resources: [datapolicies]
    verbs: [patch]
  # To set the partition.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, patch, delete]
  # The role Services that a policy owns.
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, create, update, delete]
  # To bring back a member that a dead command has left down.
  - { apiGroups: [""], resources: [configmaps], verbs: [list, create, update, patch, delete] }
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, create, patch, delete] }
  - { apiGroups: [""], resources: [pods, pods/eviction], verbs: [create] }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [create, update, delete] }
  - { apiGroups: [apps], resources: [controllerrevisions], verbs: [list] }
  - { apiGroups: [""], resources: [events], verbs: [list] }
  - { apiGroups: [perdure.dev], resources: [datapolicies/status], verbs: [patch] }
  # To undo a swap: the objects that a restore has overwritten, and Patroni's records of its leader.
  - { apiGroups: [""], resources: [services], verbs: [patch] }
  - { apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, create, update, patch] }
  - { apiGroups: [""], resources: [endpoints], verbs: [get, list, create, update, patch, delete] }
  # To run standbys: their password, their disruption budget, and copies of their leader's NetworkPolicies.
  - { apiGroups: [""], resources: [secrets], verbs: [create] }
  - { apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [delete] }
  - { apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, create, update, delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: perdure-rebind-volumes }
rules:
  - { apiGroups: [""], resources: [persistentvolumes], verbs: [get, patch] }
  - { apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: perdure-rebind-volumes }
subjects: [{ kind: ServiceAccount, name: perdure-operator, namespace: perdure }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: perdure-rebind-volumes }
---
# A PersistentVolume has no namespace. Without this, the operator could give any volume of the cluster to any claim.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: perdure-rebind-volumes }
spec:
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [persistentvolumes], operations: [UPDATE] }
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == 'system:serviceaccount:perdure:perdure-operator'
  validations:
    - reason: Forbidden
      message: the operator may change only the volumes of a namespace that it serves, and not move them out of it
      expression: >-
        has(oldObject.spec.claimRef) && has(object.spec.claimRef)
        && object.spec.claimRef.namespace == oldObject.spec.claimRef.namespace
        && authorizer.group('apps').resource('statefulsets').namespace(oldObject.spec.claimRef.namespace).check('patch').allowed()
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: perdure-rebind-volumes }
spec: { policyName: perdure-rebind-volumes, validationActions: [Deny] }
---
# Aggregated into the default roles view, edit and admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: perdure-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [perdure.dev]
    resources: [datapolicies, backupschedules, standbys]
    verbs: [get, list, watch]
---
# Not aggregated: a user who can write a DataPolicy can override its gates. Bind it per namespace to the teams that need it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: perdure-edit-policies }
rules:
  - apiGroups: [perdure.dev]
    resources: [datapolicies, backupschedules, standbys]
    verbs: [get, list, watch, create, update, patch, delete]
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
  # The webhook's TLS keys.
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
# The operator is scheduled before ordinary pods, but never preempts one, which might be a database.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: perdure-operator }
value: 1000000
preemptionPolicy: Never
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
      priorityClassName: perdure-operator
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector: { matchLabels: { app.kubernetes.io/name: perdure-operator } }
      containers:
        - name: operator
          image: example/perdure:0.4.0
          command: [perdure, operator, --webhook, "9443", --job-image, "example/perdure:0.4.0"]
          ports: [{ name: webhook, containerPort: 9443 }]
          startupProbe: { httpGet: { scheme: HTTPS, port: webhook, path: /livez }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150 }
          livenessProbe: { httpGet: { scheme: HTTPS, port: webhook, path: /livez }, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 }
          readinessProbe: { httpGet: { scheme: HTTPS, port: webhook, path: /readyz }, periodSeconds: 5, timeoutSeconds: 5 }
          # Keeps serving until the pod is removed from the Service.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          resources: { requests: { cpu: 10m, memory: 96Mi }, limits: { memory: 1Gi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
---
# A drain must not evict every replica of the webhook that reviews it.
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
# Reviews deletes, evictions and updates that could take a member down.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: perdure-operator
  annotations:
    # AKS would otherwise edit the namespace selectors, and Helm's next apply would conflict with that.
    admissions.enforcer/disabled: "true"
    # The operator adds a copy of the webhook with failurePolicy Fail for the StatefulSets that have a DataPolicy.
    perdure.dev/fail-closed: "true"
webhooks:
  - name: members.perdure.dev
    admissionReviewVersions: [v1]
    sideEffects: NoneOnDryRun
    failurePolicy: Ignore
    timeoutSeconds: 15
    clientConfig: { service: { name: perdure-operator, namespace: perdure } }
    namespaceSelector:
      matchExpressions: [{ key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, kube-public, kube-node-lease] }]
    rules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE], scope: Namespaced }
      - { apiGroups: [""], apiVersions: [v1], resources: [pods/eviction], operations: [CREATE], scope: Namespaced }
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, statefulsets/scale], operations: [UPDATE], scope: Namespaced }
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [DELETE], scope: Namespaced }
    matchConditions:
      - name: in-a-served-namespace
        expression: request.name == 'perdure-operator-probe-0' || authorizer.serviceAccount('perdure', 'perdure-operator').group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
      - name: not-by-a-node
        expression: "!request.userInfo.username.startsWith('system:node:')"
      - name: named-like-a-member
        expression: request.operation != 'CREATE' || request.name.matches('-[0-9]+$')
      - name: of-a-set
        expression: request.operation != 'DELETE' || request.resource.resource != 'pods' || (has(oldObject.metadata.ownerReferences) && oldObject.metadata.ownerReferences.exists(o, o.kind == 'StatefulSet'))
      # A StatefulSet owns its claims until its controller has seen a change to Retain.
      - name: may-delete-claims
        expression: >-
          request.operation != 'DELETE' || request.resource.resource != 'statefulsets'
          || oldObject.spec.?persistentVolumeClaimRetentionPolicy.?whenDeleted.orValue('') == 'Delete'
          || oldObject.status.?observedGeneration.orValue(0) != oldObject.metadata.generation
      # Kubernetes tries only once to delete the pods of a lost node.
      - name: not-from-a-lost-node
        expression: >-
          request.operation != 'DELETE' || !has(oldObject.status.conditions)
          || !(request.userInfo.username in ['system:serviceaccount:kube-system:node-controller', 'system:kube-controller-manager'])
          || !oldObject.status.conditions.exists(c, c.status == 'True' && has(c.reason) && c.reason == 'DeletionByTaintManager')
          || oldObject.status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
  # Reviews new workloads that could replace a database. The operator limits it to the namespaces that have a DataPolicy.
  - name: workloads.perdure.dev
    admissionReviewVersions: [v1]
    sideEffects: NoneOnDryRun
    failurePolicy: Ignore
    timeoutSeconds: 10
    clientConfig: { service: { name: perdure-operator, namespace: perdure } }
    namespaceSelector:
      matchExpressions: [{ key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, kube-public, kube-node-lease] }]
    rules:
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, deployments], operations: [CREATE], scope: Namespaced }
    matchConditions:
      - name: in-a-served-namespace
        expression: authorizer.serviceAccount('perdure', 'perdure-operator').group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
---
# Keeps the partition of a StatefulSet with a DataPolicy when a chart sets its own, and marks a pending rollout in the status.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: { name: perdure-operator, annotations: { admissions.enforcer/disabled: "true" } }
webhooks:
  - name: partition.perdure.dev
    admissionReviewVersions: [v1]
    sideEffects: None
    # If a call fails, the validating webhook still denies the pod deletes that would follow.
    failurePolicy: Ignore
    timeoutSeconds: 3
    clientConfig: { service: { name: perdure-operator, namespace: perdure, path: /mutate } }
    namespaceSelector:
      matchExpressions: [{ key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, kube-public, kube-node-lease] }]
    rules:
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, statefulsets/status], operations: [UPDATE], scope: Namespaced }
    matchConditions:
      - name: in-a-served-namespace
        expression: authorizer.serviceAccount('perdure', 'perdure-operator').group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
      - name: partition-is-managed
        expression: has(oldObject.metadata.annotations) && 'perdure.dev/partition' in oldObject.metadata.annotations
  # Without the operator, a pending rollout keeps its last status. Pipelines would take a new one for success.
  - name: rollout.perdure.dev
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    timeoutSeconds: 3
    clientConfig: { service: { name: perdure-operator, namespace: perdure, path: /mutate } }
    namespaceSelector:
      matchExpressions: [{ key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, kube-public, kube-node-lease] }]
    rules:
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets/status], operations: [UPDATE], scope: Namespaced }
    matchConditions:
      - name: in-a-served-namespace
        expression: authorizer.serviceAccount('perdure', 'perdure-operator').group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
      - name: partition-is-managed
        expression: has(oldObject.metadata.annotations) && 'perdure.dev/partition' in oldObject.metadata.annotations
      - name: rollout-is-pending
        expression: >-
          object.status.?updatedReplicas.orValue(0) < object.status.replicas
          && (object.status.?currentRevision.orValue('') != object.status.?updateRevision.orValue('')
          || oldObject.status.?conditions.orValue([]).exists(c, c.type == 'Reconciling'))
---
# RBAC cannot limit a patch to some fields. Without this, the operator could make its webhooks see and change any object.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: perdure-operator-webhooks }
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [admissionregistration.k8s.io]
        apiVersions: [v1]
        resources: [validatingwebhookconfigurations, mutatingwebhookconfigurations]
        operations: [UPDATE]
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == 'system:serviceaccount:perdure:perdure-operator'
  validations:
    - reason: Forbidden
      message: the operator may not change the rules, selectors, conditions or address of its webhooks
      expression: >-
        object.webhooks.all(w, oldObject.webhooks.exists(o,
        w.rules == o.rules && w.?namespaceSelector == o.?namespaceSelector && w.?objectSelector == o.?objectSelector
        && o.?matchConditions.orValue([]).all(c, c.name == 'has-a-data-policy' || w.?matchConditions.orValue([]).exists(d, d.expression == c.expression))
        && w.clientConfig.?service.?namespace == o.clientConfig.?service.?namespace
        && w.clientConfig.?service.?name == o.clientConfig.?service.?name
        && w.clientConfig.?url.orValue('//').split('/')[2] == o.clientConfig.?url.orValue('//').split('/')[2]))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: perdure-operator-webhooks }
spec: { policyName: perdure-operator-webhooks, validationActions: [Deny] }
---
# RBAC cannot take namespaces out of a ClusterRoleBinding.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: perdure-operator-excluded }
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{ key: kubernetes.io/metadata.name, operator: In, values: [kube-system, kube-public, kube-node-lease] }]
    resourceRules:
      - apiGroups: ["", apps, batch, policy, networking.k8s.io]
        apiVersions: [v1]
        resources: [pods, pods/exec, pods/proxy, pods/portforward, pods/ephemeralcontainers, services, configmaps, persistentvolumeclaims, statefulsets, jobs, secrets, poddisruptionbudgets, networkpolicies]
        operations: ["*"]
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == 'system:serviceaccount:perdure:perdure-operator'
  validations:
    - reason: Forbidden
      message: this namespace is in the operator's value excludedNamespaces
      # The operator may run in such a namespace itself, and keeps the keys of its webhook there.
      expression: request.resource.resource == 'secrets' && request.name == 'perdure-operator-webhook'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: perdure-operator-excluded }
spec: { policyName: perdure-operator-excluded, validationActions: [Deny] }
