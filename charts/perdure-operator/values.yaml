image:
  # Required: the repository of the image that you built from examples/operator/Dockerfile.
  repository: ""
  # Default: the version of Perdure that the chart came with.
  tag: ""
imagePullSecrets: []

# The operator may change workloads and run commands only in the namespaces that it serves. See SECURITY.md.
# By default, those are the ones that `perdure protect` has added. With a list here, it serves exactly that list.
namespaces: []
# Serve all namespaces, which makes the operator a cluster administrator in effect.
# Unset, this is false, except in an upgrade of an operator that serves all now.
allNamespaces: null
# These are never served, unless they are in `namespaces`.
excludedNamespaces: [kube-system, kube-public, kube-node-lease]

# Install and upgrade the CustomResourceDefinitions. They outlive the release.
definitions: true

webhook:
  # When a call to the operator fails: Ignore admits the request, Fail denies it.
  failurePolicy: Ignore
  # With Ignore: still deny such a request if its StatefulSet has a DataPolicy.
  failClosedWithPolicy: true
  port: 9443

# Run the operator in its node's network, for an API server that cannot reach pod addresses, as on EKS with Calico.
# `webhook.port` must then be free on the nodes, and the namespace must allow such pods.
hostNetwork: false

# Bring back the members that a killed command has left down (docs/changes.md), and fail over (docs/failover.md).
# In the namespaces that it serves, this lets the operator manage StatefulSets, claims, their volumes, ConfigMaps,
# Endpoints, PodDisruptionBudgets and NetworkPolicies, and create Secrets.
recovery: true

# Grow the volumes of StatefulSets that opt in with an annotation. See docs/resize.md.
growth:
  # Accept a larger size in a manifest. Lets the operator patch claims, write ConfigMaps, and delete and create StatefulSets.
  manifests: false
  # Expand volumes that fill up. Lets the operator patch claims and read ConfigMaps. With `allNamespaces`, it can also reach every kubelet through nodes/proxy.
  automatic: false

# For DataPolicies that set scaleUp.join (docs/scale-up.md), and for MariaDB or MySQL with whenScaled: Delete. Needed only without `recovery`.
scaleUp:
  # Keep the claims that a scale-down leaves under other names. Lets the operator manage claims, their volumes and ConfigMaps, as `recovery` does.
  claims: false
  # Give a new etcd member its member list. Lets the operator create and patch ConfigMaps.
  settings: false

# The Prometheus servers that a DataPolicy's rollout.analysis may query, such as `main: http://prometheus.monitoring:9090`.
# A user who can write a DataPolicy can read all their metrics. See docs/rollout-metrics.md.
prometheus: {}

# Serve Prometheus metrics on port 8080, without authentication. They name pods and their roles.
# Unset, this is true if the cluster has the CRDs of the Prometheus Operator.
metrics: null

# Objects for the Prometheus Operator. Unset, each is true if `metrics` is, and the cluster has their CRDs. See docs/alerts.md.
monitoring:
  serviceMonitor: null
  prometheusRule: null
  # The labels by which your Prometheus selects them.
  labels: {}
  # Where your team reads docs/alerts.md. Each alert links to a section of it.
  runbookUrl: ""

# Each list holds NetworkPolicy peers, and an empty list allows all. Off by default, because it would widen a policy of your own.
networkPolicy:
  enabled: false
  # The API servers, or the proxy through which they call webhooks.
  webhookFrom: []
  metricsFrom: []
  # The API servers, and each Prometheus above.
  egressTo: []

replicas: 2
resources:
  requests: { cpu: 10m, memory: 96Mi }
  # No CPU limit, because throttling would delay the webhook.
  limits: { memory: 1Gi }
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  seccompProfile: { type: RuntimeDefault }
# The class perdure-operator is created with the operator. Any other must exist.
priorityClassName: perdure-operator
nodeSelector: {}
tolerations: []
