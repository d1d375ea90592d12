apiVersion: v1
kind: Service
metadata: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} }
spec:
  selector: { app.kubernetes.io/name: perdure-operator }
  ports: [{ port: 443, targetPort: webhook }]
---
# What takes members away is asked about.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: perdure-operator }
webhooks:
  - name: members.perdure.dev
    admissionReviewVersions: [v1]
    sideEffects: NoneOnDryRun
    failurePolicy: {{ .Values.webhook.failurePolicy }}
    timeoutSeconds: 15
    clientConfig: { service: { name: perdure-operator, namespace: {{ quote $.Release.Namespace }} } }
    {{- with .Values.namespaces }}
    namespaceSelector:
      matchExpressions: [{ key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }} }]
    {{- end }}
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
