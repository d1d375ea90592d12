import type { Texts } from './texts.ts';

const CONTAINER = {
  name: 'Name of the container, unique in the pod; a DNS label. Cannot be changed.',
  image:
    'Image to run, such as `postgres:17` or `REGISTRY/NAME@sha256:DIGEST`. Without a tag: latest. Changing it in a running pod restarts the container. With the process runtime the image catalog maps the name to a binary on the host; nothing is downloaded.',
  command:
    'Command that overrides the image entrypoint, as a list of arguments; no shell. `$(NAME)` expands an environment variable; `$$(NAME)` escapes it.',
  args: 'Arguments of the command, instead of those of the image. `$(NAME)` as in command.',
  workingDir: 'Working directory. Default: that of the image.',
  ports:
    'Ports that the container listens on. Used for documentation and for named ports; unlisted ports are still reachable.',
  envFrom:
    'ConfigMaps and Secrets whose keys all become environment variables. Later sources override earlier ones, and env overrides all of them.',
  env: 'Environment variables. Fixed when the container starts.',
  resources: 'Resource requests and limits of the container.',
  resizePolicy: 'Which resources can be resized without a restart. Default: all.',
  restartPolicy:
    'For this container alone: `Always`, `OnFailure` or `Never`. Default: that of the pod. On an init container, `Always` makes it a sidecar.',
  restartPolicyRules:
    'What to do on particular exit codes; the first matching rule applies, otherwise restartPolicy. Requires restartPolicy.',
  volumeMounts: 'Volumes of the pod and where they appear in the container.',
  volumeDevices: 'Volumes with volumeMode Block and where they appear as devices.',
  livenessProbe:
    'Restarts the container when it fails failureThreshold times in a row. Default none: only a process exit causes a restart. Use a minimal check and generous thresholds, so that a database is not killed during recovery.',
  readinessProbe:
    'Decides whether the container is ready: whether the pod receives Service traffic and whether a rollout continues. Default none: ready once it runs. It never restarts anything.',
  startupProbe:
    'Delays the other probes until it succeeds once; restarts the container when it fails failureThreshold times. A slow container has periodSeconds x failureThreshold to start.',
  lifecycle: 'Hooks that run after the container starts and before it is terminated.',
  terminationMessagePath:
    'File whose tail becomes the termination message in the container status; default `/dev/termination-log`.',
  terminationMessagePolicy:
    '`File` (default), or `FallbackToLogsOnError`: the end of the log, when the file is empty and the container failed.',
  imagePullPolicy:
    '`Always`, `IfNotPresent` or `Never`. Default: Always when the tag is latest or missing, else IfNotPresent.',
  securityContext: 'Security settings of this container; they take precedence over those of the pod.',
  stdin: 'True: a standard input is kept open, for `kubectl attach -i`. Default false.',
  stdinOnce: 'True: standard input closes permanently after the first client disconnects. Default false.',
  tty: 'True: a terminal is allocated; standard error joins standard output. Default false.',
} as const;

const ON_LISTED = '`In` or `NotIn`: the exit code is (not) one of values.';

export const CORE_CONTAINER: Texts = {
  prefix: 'io.k8s.api.core.v1',
  texts: {
    Container: CONTAINER,
    EphemeralContainer: {
      ...CONTAINER,
      '': 'A container added to a running pod for debugging. Ports, probes, resources and lifecycle are not allowed.',
      targetContainerName: 'Container whose process namespace it shares.',
    },
    ContainerPort: {
      name: 'Name of the port, unique in the pod, which Services and probes can use; up to 15 characters.',
      hostPort: 'Port on the node that is forwarded to this port. Only one pod per node can use it. Rarely needed.',
      containerPort: 'The port, 1 to 65535.',
      protocol: '`TCP` (default), `UDP` or `SCTP`.',
      hostIP: 'Address of the node hostPort listens on. Default: all.',
    },
    EnvVar: {
      name: 'Name of the variable.',
      value: 'Its value; `$(NAME)` expands a variable defined earlier. Default empty.',
      valueFrom: 'Where its value comes from. Mutually exclusive with value.',
    },
    EnvVarSource: {
      '': 'Exactly one is set.',
      fieldRef:
        "A field of the pod: metadata.name, .namespace, .uid, .labels['KEY'], .annotations['KEY'], spec.nodeName, spec.serviceAccountName, status.hostIP(s), status.podIP(s). The ordinal of a StatefulSet pod is metadata.labels['apps.kubernetes.io/pod-index'].",
      resourceFieldRef: 'A request or limit of a container.',
      configMapKeyRef: 'A key of a ConfigMap.',
      secretKeyRef: 'A key of a Secret.',
      fileKeyRef: 'A key of a file in a volume, for example one written by an init container.',
    },
    FileKeySelector: {
      volumeName: 'The volume, an emptyDir.',
      path: 'The file in it, with lines KEY=VALUE.',
      key: 'The key.',
      optional: 'True: file and key may be missing. Default false: the container waits.',
    },
    ObjectFieldSelector: {
      apiVersion: 'Version of the API the path is written for; default v1.',
      fieldPath: 'Path of the field.',
    },
    ResourceFieldSelector: {
      containerName: 'The container; in environment variables default this one.',
      resource:
        '`limits.cpu`, `requests.memory` and so on. An unset limit defaults to the allocatable amount of the node.',
      divisor: 'Unit to divide by, rounding up; default 1. `1m` gives CPUs in thousandths, `1Mi` memory in MiB.',
    },
    ConfigMapKeySelector: {
      name: 'Name of the ConfigMap.',
      key: 'The key.',
      optional: 'True: it may be missing. Default false: the container waits (CreateContainerConfigError).',
    },
    SecretKeySelector: {
      name: 'Name of the Secret.',
      key: 'The key.',
      optional: 'True: it may be missing. Default false: the container waits (CreateContainerConfigError).',
    },
    EnvFromSource: {
      prefix: 'Prefix added to every key.',
      configMapRef: 'The ConfigMap.',
      secretRef: 'The Secret.',
    },
    ConfigMapEnvSource: { name: 'Name of the ConfigMap.', optional: 'True: it may be missing. Default false.' },
    SecretEnvSource: { name: 'Name of the Secret.', optional: 'True: it may be missing. Default false.' },
    ResourceRequirements: {
      requests:
        'Resources reserved for the container during scheduling. Default: the limits, where those are set. cpu in cores (`500m` is half a core), memory in bytes (`512Mi`).',
      limits:
        'Maximum usage. Above the limit, cpu is throttled; exceeding the memory limit kills the container (OOMKilled).',
      claims: 'Devices of spec.resourceClaims that the container uses.',
    },
    ResourceClaim: {
      name: 'Name of the claim in spec.resourceClaims of the pod.',
      request: 'One request of the claim. Default: all.',
    },
    ContainerResizePolicy: {
      resourceName: '`cpu` or `memory`.',
      restartPolicy: '`NotRequired` (default) or `RestartContainer`.',
    },
    ContainerRestartRule: {
      action: '`Restart` this container, or `RestartAllContainers` of the pod, in place and with init containers.',
      exitCodes: 'Exit codes the rule is for.',
    },
    ContainerRestartRuleOnExitCodes: { operator: ON_LISTED, values: 'The exit codes.' },
    VolumeMount: {
      name: 'Name of the volume, or of the claim template.',
      readOnly: 'True: mounted read-only. Default false.',
      recursiveReadOnly:
        'With readOnly: `Disabled` (default), `IfPossible` or `Enabled`, whether mounts below are read-only too.',
      mountPath: 'Where it appears in the container; an absolute path without `:`.',
      subPath:
        'Directory or file in the volume to mount instead of its root. Such mounts do not follow changes of ConfigMaps and Secrets.',
      subPathExpr: 'The same with `$(NAME)` of environment variables. Mutually exclusive with subPath.',
      mountPropagation:
        '`None` (default), `HostToContainer`, or `Bidirectional` (privileged only): whether later mounts propagate between host and container.',
    },
    VolumeDevice: {
      name: 'Name of the volume, a claim with volumeMode Block.',
      devicePath: 'Path of the device in the container.',
    },
    Probe: {
      '': 'A periodic health check of the container. Exactly one of exec, httpGet, tcpSocket and grpc is set.',
      exec: 'Runs a command in the container; exit code 0 is success.',
      httpGet: 'Sends a GET; status 200 to 399 is success.',
      tcpSocket: 'Opens a connection; succeeds if the connection is established.',
      grpc: 'Calls the gRPC health service; SERVING is success.',
      initialDelaySeconds:
        'Seconds after the start before the first probe; default 0. A startupProbe is usually better.',
      timeoutSeconds: 'Seconds after which the probe times out and fails; default 1.',
      periodSeconds: 'Seconds between probes; default 10.',
      successThreshold:
        'Consecutive successes required to pass after a failure; default 1. Must be 1 for liveness and startup.',
      failureThreshold: 'Consecutive failures after which the probe is considered failed; default 3.',
      terminationGracePeriodSeconds:
        'Grace period when this probe kills the container, instead of that of the pod. For liveness and startup.',
    },
    ExecAction: { command: 'The command as a list of arguments; no shell, so `sh -c` if you need one.' },
    HTTPGetAction: {
      path: 'Path to request; default `/`.',
      port: 'Port by number or by name.',
      host: 'Host to connect to; default the address of the pod.',
      scheme: '`HTTP` (default) or `HTTPS`, whose certificate is not checked.',
      httpHeaders: 'Headers to send.',
    },
    HTTPHeader: { name: 'Name of the header.', value: 'Its value.' },
    TCPSocketAction: {
      port: 'Port by number or by name.',
      host: 'Host to connect to; default the address of the pod.',
    },
    GRPCAction: {
      port: 'The port, a number.',
      service: 'Name of the service to check; default empty, the server as a whole.',
    },
    SleepAction: { seconds: 'Seconds to wait; 0 up to terminationGracePeriodSeconds.' },
    Lifecycle: {
      postStart:
        'Runs right after the container starts, concurrently with its process. The container is not reported as running until the hook finishes; if the hook fails, the container is killed.',
      preStop:
        'Runs before SIGTERM when the pod is terminated or a probe kills the container, but not when the container exits by itself. Its duration counts against terminationGracePeriodSeconds. Use it for a switchover or to drain connections.',
      stopSignal:
        'Signal that stops the container, instead of that of the image. Behind a feature gate that is off by default.',
    },
    LifecycleHandler: {
      '': 'Exactly one is set.',
      exec: 'Runs a command in the container.',
      httpGet: 'Sends a GET; any response counts as success.',
      tcpSocket: 'Not supported any more; it always fails.',
      sleep: 'Sleeps; needs no binary in the image.',
    },
    SecurityContext: {
      '': 'Security settings of one container.',
      capabilities: 'Linux capabilities to add and to drop.',
      privileged: 'True: nearly all privileges of root on the node. Default false.',
      seLinuxOptions: 'SELinux label.',
      windowsOptions: 'Settings for Windows.',
      runAsUser: 'User ID of the process. Default: that of the pod, then of the image.',
      runAsGroup: 'Group ID of the process. Default: that of the pod, then of the image.',
      runAsNonRoot: 'True: it is not started as root (uid 0). Default: that of the pod.',
      readOnlyRootFilesystem: 'True: only volumes can be written. Default false.',
      allowPrivilegeEscalation:
        'False: a process cannot gain privileges, for example through setuid binaries. Default true; always true when privileged.',
      procMount: '`Default`, or `Unmasked`: all of /proc, which needs hostUsers false.',
      seccompProfile: 'Which system calls are allowed. Default: that of the pod.',
      appArmorProfile: 'AppArmor profile. Default: that of the pod.',
    },
    Capabilities: {
      add: 'Capabilities to add, without `CAP_`, such as `NET_ADMIN`.',
      drop: 'Capabilities to drop; `ALL` is a good start.',
    },
  },
};
