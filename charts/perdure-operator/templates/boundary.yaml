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
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:perdure-operator'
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
{{- if and .Values.excludedNamespaces (not .Values.namespaces) }}
---
# RBAC cannot take namespaces out of a ClusterRoleBinding.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: perdure-operator-excluded }
spec:
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{ key: kubernetes.io/metadata.name, operator: In, values: {{ toJson .Values.excludedNamespaces }} }]
    resourceRules:
      - apiGroups: ["", apps, batch, policy, networking.k8s.io]
        apiVersions: [v1]
        resources: [pods, pods/exec, pods/proxy, pods/portforward, pods/ephemeralcontainers, services, configmaps, persistentvolumeclaims, statefulsets, jobs, secrets, poddisruptionbudgets, networkpolicies]
        operations: ["*"]
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:perdure-operator'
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
{{- end }}
