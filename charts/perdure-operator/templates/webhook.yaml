apiVersion: v1
kind: Service
metadata: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }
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
    perdure.dev/fail-closed: {{ quote .Values.webhook.failClosedWithPolicy }}
webhooks:
  - name: members.perdure.dev
    admissionReviewVersions: [v1]
    sideEffects: NoneOnDryRun
    failurePolicy: {{ .Values.webhook.failurePolicy }}
    timeoutSeconds: 15
    clientConfig: { service: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} } }
    {{- include "perdure.scope" . }}
    rules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE], scope: Namespaced }
      - { apiGroups: [""], apiVersions: [v1], resources: [pods/eviction], operations: [CREATE], scope: Namespaced }
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, statefulsets/scale], operations: [UPDATE], scope: Namespaced }
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [DELETE], scope: Namespaced }
    matchConditions:
      - name: in-a-served-namespace
        expression: request.name == 'perdure-operator-probe-0' || authorizer.serviceAccount('{{ $.Release.Namespace }}', 'perdure-operator').group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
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
    clientConfig: { service: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} } }
    {{- include "perdure.scope" . }}
    rules:
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, deployments], operations: [CREATE], scope: Namespaced }
    matchConditions:
      - name: in-a-served-namespace
        expression: authorizer.serviceAccount('{{ $.Release.Namespace }}', 'perdure-operator').group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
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
    clientConfig: { service: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }}, path: /mutate } }
    {{- include "perdure.scope" . }}
    rules:
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, statefulsets/status], operations: [UPDATE], scope: Namespaced }
    matchConditions:
      - name: in-a-served-namespace
        expression: authorizer.serviceAccount('{{ $.Release.Namespace }}', 'perdure-operator').group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
      - name: partition-is-managed
        expression: has(oldObject.metadata.annotations) && 'perdure.dev/partition' in oldObject.metadata.annotations
{{- if .Values.webhook.failClosedWithPolicy }}
  # Without the operator, a pending rollout keeps its last status. Pipelines would take a new one for success.
  - name: rollout.perdure.dev
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    timeoutSeconds: 3
    clientConfig: { service: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }}, path: /mutate } }
    {{- include "perdure.scope" . }}
    rules:
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets/status], operations: [UPDATE], scope: Namespaced }
    matchConditions:
      - name: in-a-served-namespace
        expression: authorizer.serviceAccount('{{ $.Release.Namespace }}', 'perdure-operator').group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed()
      - name: partition-is-managed
        expression: has(oldObject.metadata.annotations) && 'perdure.dev/partition' in oldObject.metadata.annotations
      - name: rollout-is-pending
        expression: >-
          object.status.?updatedReplicas.orValue(0) < object.status.replicas
          && (object.status.?currentRevision.orValue('') != object.status.?updateRevision.orValue('')
          || oldObject.status.?conditions.orValue([]).exists(c, c.type == 'Reconciling'))
{{- end }}
{{- include "perdure.growthWebhook" . }}
