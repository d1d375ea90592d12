import { CONDITION, type Texts } from './texts.ts';

export const CORE_POD_STATUS: Texts = {
  prefix: 'io.k8s.api.core.v1',
  texts: {
    PodStatus: {
      observedGeneration: 'metadata.generation of the spec the node acted on.',
      phase:
        'Lifecycle phase of the pod: `Pending` (not scheduled, or containers not started), `Running` (also while containers crash and restart), `Succeeded` or `Failed` (all containers exited and none will restart), `Unknown`. Conditions and container states give more detail.',
      conditions:
        'PodScheduled, PodReadyToStartContainers, Initialized, ContainersReady, Ready, and DisruptionTarget when the pod is terminated by a disruption.',
      message: 'Human-readable reason for the phase.',
      reason: 'Machine-readable reason for the phase, such as `Evicted`, `DeadlineExceeded` or `NodeLost`.',
      nominatedNodeName:
        'Node on which the pod is expected to run, for example after preemption. It may still be scheduled elsewhere.',
      hostIP: 'Address of the node.',
      hostIPs: 'All addresses of the node; the first is hostIP.',
      podIP: 'Address of the pod; it changes when the pod is recreated, so use DNS names. Empty until allocated.',
      podIPs: 'All addresses of the pod, one per IP family; the first is podIP.',
      startTime: 'When the node accepted the pod, before images were pulled.',
      initContainerStatuses: 'State of the init containers, in the order of the spec.',
      containerStatuses: 'State of the containers.',
      ephemeralContainerStatuses: 'State of the ephemeral containers.',
      qosClass:
        '`Guaranteed` (limits equal requests for cpu and memory everywhere), `Burstable`, or `BestEffort` (no requests or limits). It affects the order of eviction under node pressure. Fixed when the pod is created.',
      resize:
        'Deprecated field for the state of a resize; see the conditions PodResizePending and PodResizeInProgress.',
      resourceClaimStatuses: 'ResourceClaims created for the pod.',
      extendedResourceClaimStatus: 'The ResourceClaim created for extended resources that devices provide.',
      allocatedResources: 'Requests the node has granted to the pod as a whole.',
      resources: 'Requests and limits in effect for the pod as a whole.',
      nodeAllocatableResourceClaimStatuses: 'Allocatable node resources consumed by the claims of the pod.',
    },
    NodeAllocatableResourceClaimStatus: {
      resourceClaimName: 'Name of the claim.',
      containers: 'Containers that use it.',
      resources: 'Amount of each resource consumed.',
    },
    PodCondition: {
      ...CONDITION,
      observedGeneration: 'metadata.generation that the condition is based on.',
      lastProbeTime: 'When the condition was last checked; usually empty.',
    },
    PodIP: { ip: 'The address.' },
    HostIP: { ip: 'The address.' },
    ContainerStatus: {
      '': 'State of one container.',
      name: 'Name of the container in the spec.',
      state: 'Current state: waiting, running or terminated.',
      lastState: 'How the previous run ended. Empty when it never restarted.',
      ready:
        'Whether it counts as ready: running, started, and its readiness probe succeeds if it has one. For an init container: it exited with code 0.',
      restartCount: 'Number of restarts in this pod. A new pod begins at 0.',
      image: 'The image that runs, as the runtime names it.',
      imageID: 'The image with its digest, which identifies exactly what is running.',
      containerID: 'ID of the container in the runtime, `TYPE://ID`.',
      started:
        'Whether it has started: its startup probe has succeeded, or it runs and has none. Liveness and readiness are probed from then on.',
      allocatedResources: 'Requests the node has granted.',
      resources: 'Requests and limits in effect; during a resize they may differ from the spec.',
      volumeMounts: 'Actual volume mounts.',
      user: 'User and groups the first process runs as.',
      allocatedResourcesStatus: 'Health of the devices given to the container.',
      stopSignal: 'Signal that stops the container.',
    },
    ContainerState: {
      '': 'Exactly one is set; none means waiting.',
      waiting: 'The container has not started, or is waiting for a restart.',
      running: 'The container is running.',
      terminated: 'The container has terminated.',
    },
    ContainerStateWaiting: {
      reason:
        'Reason for waiting: ContainerCreating, PodInitializing, ErrImagePull, ImagePullBackOff, CreateContainerConfigError, CrashLoopBackOff and so on.',
      message: 'Human-readable details, including the error.',
    },
    ContainerStateRunning: { startedAt: 'When the container started.' },
    ContainerStateTerminated: {
      exitCode:
        'Exit code. 137 is SIGKILL (out of memory, or grace period exceeded), 143 SIGTERM, 127 command not found.',
      signal: 'Signal that terminated the container, if the runtime reports it.',
      reason: '`Completed`, `Error`, `OOMKilled`, `StartError`, `ContainerStatusUnknown`.',
      message: 'Contents of terminationMessagePath, or the error.',
      startedAt: 'When this run began.',
      finishedAt: 'When the container terminated. The restart backoff is measured from this time.',
      containerID: 'ID of the container in the runtime.',
    },
    ContainerUser: { linux: 'User and groups on Linux.' },
    LinuxContainerUser: { uid: 'User ID.', gid: 'Group ID.', supplementalGroups: 'Supplemental groups.' },
    VolumeMountStatus: {
      name: 'Name of the volume.',
      mountPath: 'Where it is mounted.',
      readOnly: 'Whether it is mounted read-only.',
      recursiveReadOnly: '`Enabled` or `Disabled`: whether submounts are also read-only.',
      volumeStatus: 'Status of the volume itself.',
    },
    VolumeStatus: { image: 'Status of an image volume.' },
    ImageVolumeStatus: { imageRef: 'The image with its digest.' },
    ResourceStatus: { name: 'Name of the resource.', resources: 'Health of each device.' },
    ResourceHealth: {
      resourceID: 'ID of the device.',
      health: '`Healthy`, `Unhealthy` or `Unknown`.',
      message: 'Details of the device health.',
    },
    PodResourceClaimStatus: {
      name: 'Name of the claim in spec.resourceClaims.',
      resourceClaimName: 'The ResourceClaim created for it.',
    },
    PodExtendedResourceClaimStatus: {
      requestMappings: 'Maps the extended resources of each container to requests in the claim.',
      resourceClaimName: 'The ResourceClaim.',
    },
    ContainerExtendedResourceRequest: {
      containerName: 'The container.',
      resourceName: 'The extended resource.',
      requestName: 'The request in the claim.',
    },
  },
};
