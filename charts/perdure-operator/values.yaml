image:
  # Required: where you pushed the image of examples/operator/Dockerfile.
  repository: ""
  # Default: the version of Perdure that the chart came with.
  tag: ""
imagePullSecrets: []

# Where members may be asked, over pods/exec and pods/proxy. Empty: everywhere.
namespaces: []

# Install and upgrade the CustomResourceDefinitions. They outlive the release.
definitions: true

webhook:
  # When a call to the operator fails: Ignore admits the request, Fail denies it.
  failurePolicy: Ignore
  # With Ignore: still deny such a request if its StatefulSet has a DataPolicy.
  failClosedWithPolicy: true

replicas: 2
resources:
  requests: { cpu: 10m, memory: 96Mi }
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  seccompProfile: { type: RuntimeDefault }
priorityClassName: ""
nodeSelector: {}
tolerations: []
