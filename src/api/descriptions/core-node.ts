import { CONDITION, type Texts } from './texts.ts';

export const CORE_NODE: Texts = {
  prefix: 'io.k8s.api.core.v1',
  texts: {
    Node: {
      '': 'A host that runs pods; in Perdure usually a virtual node inside the server process. With the annotation `perdure.dev/self-fencing: "true"`, a node that loses contact with the API server stops its StatefulSet pods, so that they can be replaced elsewhere.',
      spec: 'Desired state of the node.',
      status: 'State reported by the node.',
    },
    NodeSpec: {
      podCIDR: 'Range of pod addresses. Can be set once.',
      podCIDRs: 'Ranges of pod addresses, one per IP family; the first is podCIDR.',
      providerID: 'ID of the host at its cloud provider. Can be set once.',
      unschedulable:
        'True: no new pods are scheduled here; running pods stay. `kubectl cordon` sets it, `kubectl drain` evicts as well.',
      taints:
        'Taints repel pods that do not tolerate them. `node.kubernetes.io/out-of-service` declares that the host is powered off: its pods and volumes are released immediately. Never set it on a host that may still be running.',
      configSource: 'Obsolete.',
      externalID: 'Obsolete.',
    },
    Taint: {
      key: 'Key of the taint.',
      value: 'Its value.',
      effect:
        '`NoSchedule`: no new pods. `PreferNoSchedule`: avoided if possible. `NoExecute`: running pods are also evicted, immediately or after their tolerationSeconds.',
      timeAdded: 'When the taint was added; tolerationSeconds is measured from this time.',
    },
    NodeStatus: {
      capacity: 'Total resources of the node.',
      allocatable: 'Resources available to pods; used by the scheduler.',
      phase: 'Obsolete.',
      conditions:
        'Ready, MemoryPressure, DiskPressure, PIDPressure, NetworkUnavailable. Ready becomes Unknown about 50 s after the last heartbeat.',
      addresses: 'Its addresses and names.',
      daemonEndpoints: 'Endpoints of the daemons on the node.',
      nodeInfo: 'Versions and ids.',
      images: 'Images on the node, largest first.',
      volumesInUse: 'Attached volumes that pods use; they are not detached while in use.',
      volumesAttached: 'Volumes that are attached to it.',
      config: 'Obsolete.',
      runtimeHandlers: 'Handlers of its runtime.',
      features: 'Features of the container runtime.',
      declaredFeatures: 'Features it declares; pods that need one are scheduled accordingly.',
    },
    NodeCondition: {
      ...CONDITION,
      lastHeartbeatTime:
        'When the node last reported it, every 5 minutes without a change. Liveness is reported through the Lease of the node.',
    },
    NodeConfigSource: { configMap: 'Obsolete.' },
    ConfigMapNodeConfigSource: {
      namespace: 'Obsolete.',
      name: 'Obsolete.',
      uid: 'Obsolete.',
      resourceVersion: 'Obsolete.',
      kubeletConfigKey: 'Obsolete.',
    },
    NodeConfigStatus: {
      assigned: 'Obsolete.',
      active: 'Obsolete.',
      lastKnownGood: 'Obsolete.',
      error: 'Obsolete.',
    },
    NodeAddress: {
      type: '`InternalIP`, `ExternalIP`, `Hostname`, `InternalDNS` or `ExternalDNS`.',
      address: 'The address.',
    },
    NodeDaemonEndpoints: { kubeletEndpoint: 'Endpoint of the kubelet.' },
    DaemonEndpoint: { Port: 'The port.' },
    NodeSystemInfo: {
      machineID: 'ID of the installation.',
      systemUUID: 'ID of the host.',
      bootID: 'Changes with every boot of the host.',
      kernelVersion: 'Version of the kernel.',
      osImage: 'The operating system.',
      containerRuntimeVersion: 'Runtime and its version.',
      kubeletVersion: 'Version of the kubelet.',
      kubeProxyVersion: 'Always empty.',
      operatingSystem: 'Such as `linux`.',
      architecture: 'Such as `amd64`.',
      swap: 'Swap of the host.',
    },
    NodeSwapStatus: { capacity: 'Bytes of swap.' },
    ContainerImage: { names: 'Names of the image.', sizeBytes: 'Its size in bytes.' },
    AttachedVolume: { name: 'Name of the volume, DRIVER^HANDLE for CSI.', devicePath: 'Where it is on the node.' },
    NodeRuntimeHandler: {
      name: 'Name of the handler; empty for the default one.',
      features: 'Features of the handler.',
    },
    NodeRuntimeHandlerFeatures: {
      recursiveReadOnlyMounts: 'Whether mounts can be recursively read-only.',
      userNamespaces: 'Whether pods can have user namespaces.',
    },
    NodeFeatures: { supplementalGroupsPolicy: 'Whether supplementalGroupsPolicy is supported.' },
    Namespace: {
      '': 'A scope for names. Deleting it deletes everything in it, including claims and their data; it stays Terminating until it is empty.',
      spec: 'Finalizers of the namespace.',
      status: 'Phase and conditions of the namespace.',
    },
    NamespaceSpec: {
      finalizers:
        'Finalizers that must complete before the namespace is removed; `kubernetes` is the controller that empties it. Changed only through /finalize.',
    },
    NamespaceStatus: {
      phase: '`Active` or `Terminating`; nothing can be created in the latter.',
      conditions: 'During termination: which resources remain, and why.',
    },
    NamespaceCondition: CONDITION,
  },
};

export const COORDINATION: Texts = {
  prefix: 'io.k8s.api.coordination.v1',
  texts: {
    Lease: {
      '': 'Records the holder of a lock and its renewal times. Used for leader election and node heartbeats (namespace kube-node-lease).',
      spec: 'Holder and times.',
    },
    LeaseSpec: {
      holderIdentity: 'Identity of the current holder. Empty if the lease is not held.',
      leaseDurationSeconds: 'Seconds after renewTime that other candidates must wait before acquiring the lease.',
      acquireTime: 'When the holder acquired the lease.',
      renewTime: 'When the holder last renewed it.',
      leaseTransitions: 'Number of times the holder has changed.',
      strategy: 'How the next holder is chosen, in coordinated elections.',
      preferredHolder: 'Preferred next holder, in coordinated elections.',
    },
  },
};
