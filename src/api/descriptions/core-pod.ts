import type { Texts } from './texts.ts';

export const CORE_POD: Texts = {
  prefix: 'io.k8s.api.core.v1',
  texts: {
    Pod: {
      '': 'A group of containers that run on one node and share an IP address and volumes. A pod never moves: if it is lost, its controller creates a replacement. Usually created by a StatefulSet, Deployment or Job.',
      spec: 'Desired state. After creation, only images, tolerations (additions), activeDeadlineSeconds (decreases) and, through /resize, resources can be changed.',
      status: 'What the node reports: phase, conditions, addresses, state of each container.',
    },
    PodTemplate: { '': 'A standalone pod template; no controller creates pods from it.', template: 'The template.' },
    PodTemplateSpec: {
      '': 'Template for creating pods. Changes do not modify existing pods; the workload replaces them according to its update strategy.',
      metadata: 'Labels, annotations and finalizers the pods get. The labels must match the selector of the workload.',
      spec: 'The specification the pods get.',
    },
    PodSpec: {
      volumes:
        'Volumes that containers of the pod can mount, by name. Cannot be changed. Volumes from the volumeClaimTemplates of a StatefulSet need not be listed.',
      initContainers:
        'Containers that run in order before the main containers; each must exit with code 0 before the next starts. One with `restartPolicy: Always` is a sidecar: it keeps running, and the next starts once it has started.',
      containers:
        'The containers, at least one. They start together after the init containers. Cannot be added or removed later.',
      ephemeralContainers:
        'Containers added to a running pod for debugging (`kubectl debug`). They are never restarted and cannot be removed; they are added through the ephemeralcontainers subresource.',
      restartPolicy:
        'When exited containers are restarted in place: `Always` (default), `OnFailure` (exit code not 0), `Never`. Restarts back off from 10 s, doubling up to 5 min. Workloads other than Jobs allow Always only.',
      terminationGracePeriodSeconds:
        'Seconds between the start of termination (preStop, then SIGTERM) and SIGKILL; default 30. Includes the time spent in preStop. Databases often need more. 0 kills immediately and is unsafe for stateful pods.',
      activeDeadlineSeconds:
        'Seconds after its start at which the pod is terminated and becomes Failed with DeadlineExceeded; default never. May be shortened later. Not allowed in StatefulSets, Deployments and DaemonSets.',
      dnsPolicy:
        '`ClusterFirst` (default): use the cluster DNS, which forwards other names. `ClusterFirstWithHostNet`: the same for pods with hostNetwork. `Default`: use the resolver of the node. `None`: dnsConfig alone.',
      nodeSelector: 'The pod is scheduled only on nodes that have all of these labels. Checked only during scheduling.',
      serviceAccountName:
        'Service account that the pod uses to authenticate to the API server; default `default`. It must exist.',
      serviceAccount: 'Deprecated alias of serviceAccountName; the two are kept equal.',
      automountServiceAccountToken:
        'Whether a token for the API is mounted at /var/run/secrets/kubernetes.io/serviceaccount. Default: the setting of the service account, otherwise true.',
      nodeName:
        'Node that the pod is assigned to. Set by the scheduler; setting it manually bypasses the scheduler, and WaitForFirstConsumer claims are then not bound.',
      hostNetwork: 'True: the pod uses the network of the node, with its addresses and ports. Default false.',
      hostPID: 'True: processes of the node are visible to the containers. Default false.',
      hostIPC: 'True: shared memory and semaphores of the node are used. Default false.',
      shareProcessNamespace:
        "True: containers of the pod see and can signal each other's processes. Default false. Not allowed with hostPID.",
      securityContext: 'Security settings for all containers; container-level settings take precedence.',
      imagePullSecrets:
        'Secrets with the credentials for registries. Those of the service account are used when none are given.',
      hostname: 'Host name inside the pod; default its name. StatefulSets set it to the pod name.',
      subdomain:
        'Together with hostname and a headless Service of this name, the pod gets the DNS name HOSTNAME.SUBDOMAIN.NAMESPACE.svc.ZONE. StatefulSets set it to serviceName.',
      affinity: 'Node affinity, pod affinity and pod anti-affinity rules for scheduling.',
      schedulerName:
        'Scheduler responsible for the pod; default `default-scheduler`, which ignores pods that name another scheduler.',
      tolerations:
        'Node taints that the pod tolerates. Added by default: 300 s on nodes that are not ready or unreachable.',
      hostAliases: 'Additional entries for /etc/hosts of the containers. Not allowed with hostNetwork.',
      priorityClassName:
        'Priority class of the pod, which must exist. It determines the order of scheduling, preemption and node-pressure eviction.',
      priority: 'Value of the priority class; set by the server.',
      dnsConfig: 'Name servers, search domains and options in addition to those of dnsPolicy.',
      readinessGates:
        'Additional conditions in status.conditions that must be True for the pod to be Ready. Other controllers set them.',
      runtimeClassName: 'RuntimeClass whose handler runs the pod. Default: the runtime of the node.',
      enableServiceLinks:
        'Whether the Services of the namespace appear as environment variables (NAME_SERVICE_HOST and so on). Default true; set it to false in namespaces with many Services.',
      preemptionPolicy:
        '`PreemptLowerPriority` (default) or `Never`: whether pods of lower priority may be preempted for this pod. Set from the priority class.',
      overhead:
        'Resources that the pod uses in addition to its containers; set from the RuntimeClass and included in scheduling.',
      topologySpreadConstraints:
        'How evenly pods are spread over zones, nodes or other topology domains. All constraints must be met.',
      setHostnameAsFQDN:
        'True: the host name of the kernel is the full DNS name, which may then have 64 characters at most. Default false.',
      os: 'Operating system the pod is for. Fields specific to another operating system must then be omitted.',
      hostUsers:
        'False: the pod runs in a separate user namespace, so its root user is unprivileged on the node. Default true.',
      schedulingGates:
        'The pod is not scheduled while any gate is present (SchedulingGated). Gates can be removed later, not added.',
      resourceClaims: 'Devices the pod uses, by ResourceClaims. Containers name them under resources.claims.',
      resources:
        'Requests and limits of cpu, memory and hugepages for the pod as a whole; they take precedence over the sum of its containers.',
      hostnameOverride:
        'Host name inside the pod, overriding hostname and subdomain; no DNS record is created for it. Not allowed with hostNetwork or setHostnameAsFQDN.',
      schedulingGroup: 'Pods that are scheduled together or not at all. Behind a feature gate that is off by default.',
    },
    PodSchedulingGroup: { podGroupName: 'Name of the PodGroup in the same namespace.' },
    Affinity: {
      nodeAffinity: 'Constrains the pod to nodes by their labels.',
      podAffinity: 'Schedules the pod near other pods.',
      podAntiAffinity:
        'Schedules the pod away from other pods. To keep the pods of a StatefulSet on different nodes, select their labels with topologyKey `kubernetes.io/hostname`.',
    },
    NodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution:
        'Must be met when the pod is scheduled. Later changes of the node do not move it.',
      preferredDuringSchedulingIgnoredDuringExecution:
        'Soft rules: nodes with a higher total weight of matching terms are preferred.',
    },
    NodeSelector: {
      '': 'Selects nodes. At least one term must match.',
      nodeSelectorTerms: 'The terms, at least one.',
    },
    NodeSelectorTerm: {
      '': 'All requirements of a term must match. An empty term selects nothing.',
      matchExpressions: 'Requirements on labels of the node.',
      matchFields: 'Requirements on fields of the node; only metadata.name is supported.',
    },
    NodeSelectorRequirement: {
      key: 'Key of the label, or the field.',
      operator:
        '`In`, `NotIn`, `Exists`, `DoesNotExist`, `Gt`, `Lt`. NotIn and DoesNotExist match if the label is missing; Gt and Lt compare integers.',
      values: 'Values: one or more for In and NotIn, none for Exists and DoesNotExist, exactly one for Gt and Lt.',
    },
    PreferredSchedulingTerm: {
      weight: 'From 1 to 100; weights of matching terms are summed.',
      preference: 'The term.',
    },
    PodAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution:
        'All terms must be met when the pod is scheduled. A pod that matches its own term may be the first of its kind anywhere.',
      preferredDuringSchedulingIgnoredDuringExecution:
        'Soft rules: topology domains with a higher total weight of matching terms are preferred.',
    },
    PodAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution:
        'No matching pod may be in the same topology domain when the pod is scheduled. The rule is symmetric: later pods that match are kept away from this one too.',
      preferredDuringSchedulingIgnoredDuringExecution:
        'Soft rules: topology domains with a higher total weight of matching terms are avoided.',
    },
    PodAffinityTerm: {
      '': 'Selects pods and defines the topology domain for co-location.',
      labelSelector: 'Selects the pods. If omitted, no pods match.',
      namespaces:
        'Namespaces to search for pods, in addition to namespaceSelector. If both are omitted: the namespace of the pod.',
      topologyKey:
        'Node label key; nodes with the same value form one topology domain. `kubernetes.io/hostname` for a node, `topology.kubernetes.io/zone` for a zone. Required.',
      namespaceSelector: 'Namespaces to search for pods, by labels. `{}` means all.',
      matchLabelKeys:
        'Keys whose value in the pod itself is added to labelSelector, such as `pod-template-hash` or `controller-revision-hash`: only pods of the same template count.',
      mismatchLabelKeys: 'Keys whose value must differ from that of the pod itself.',
    },
    WeightedPodAffinityTerm: {
      weight: 'From 1 to 100; weights of matching terms are summed.',
      podAffinityTerm: 'The term.',
    },
    TopologySpreadConstraint: {
      '': 'Spreads matching pods evenly across topology domains.',
      maxSkew: 'Maximum difference in matching pods between a domain and the domain with the fewest; 1 or more.',
      topologyKey: 'Node label key; nodes with the same value form one topology domain. Nodes without it are ignored.',
      whenUnsatisfiable:
        '`DoNotSchedule`: the pod stays Pending. `ScheduleAnyway`: domains that increase the skew get a lower score.',
      labelSelector:
        'Which pods of the namespace are counted. Usually the labels of the pod itself; if omitted, none are.',
      minDomains:
        'While there are fewer domains than this, the global minimum is treated as 0, so pods wait for new domains. Default 1; only with DoNotSchedule.',
      nodeAffinityPolicy:
        '`Honor` (default): only nodes that match nodeSelector and nodeAffinity are counted. `Ignore`: all nodes.',
      nodeTaintsPolicy:
        '`Honor`: nodes whose taints the pod does not tolerate do not count. `Ignore` (default): they do.',
      matchLabelKeys:
        'Keys whose value in the pod itself is added to labelSelector, so that every revision is spread independently (`controller-revision-hash`, `pod-template-hash`).',
    },
    Toleration: {
      '': 'Allows the pod on nodes with matching taints.',
      key: 'Key of the taint. Empty with Exists: any.',
      operator: '`Equal` (default): key and value are the same. `Exists`: the key is enough.',
      value: 'Value of the taint; only with Equal.',
      effect: '`NoSchedule`, `PreferNoSchedule` or `NoExecute`. Empty: any.',
      tolerationSeconds:
        'How long the pod stays on the node once a NoExecute taint has appeared. If omitted: indefinitely. The default of 300 s for nodes not ready or unreachable can be set here; a StatefulSet pod is still recreated only after the old pod object is removed.',
    },
    PodReadinessGate: { conditionType: 'Type of the condition in status.conditions that must be True.' },
    PodSchedulingGate: { name: 'Name of the gate, as a qualified name such as `example.com/quota`.' },
    PodOS: { name: '`linux` or `windows`.' },
    HostAlias: { ip: 'The address.', hostnames: 'Names for it.' },
    PodDNSConfig: {
      nameservers: 'Addresses of name servers; three at most in total.',
      searches: 'Search domains, after those of dnsPolicy; 32 at most in total.',
      options: 'Options of the resolver, such as `ndots`; they take precedence over those of dnsPolicy.',
    },
    PodDNSConfigOption: { name: 'Name of the option.', value: 'Its value, where it takes one.' },
    PodResourceClaim: {
      name: 'Name of the claim within the pod.',
      resourceClaimName: 'A ResourceClaim of the namespace. Either this or the template.',
      resourceClaimTemplateName:
        'A ResourceClaimTemplate; a claim is created from it for this pod and deleted with it.',
    },
    PodSecurityContext: {
      '': 'Security settings of all containers of the pod.',
      runAsUser: 'User ID of the processes. Default: that of the image.',
      runAsGroup: 'Group ID of the processes. Default: that of the image.',
      runAsNonRoot:
        'True: a container that would run as root (uid 0) is not started (CreateContainerConfigError). Default false.',
      supplementalGroups: 'Additional groups of the processes.',
      supplementalGroupsPolicy:
        '`Merge` (default): groups the image gives the user are added. `Strict`: only those named here.',
      fsGroup:
        'Group that owns the files of volumes: they are made readable and writable for it when mounted, and it is added to the groups of the processes. Linux only. hostPath volumes are not changed.',
      fsGroupChangePolicy:
        '`Always` (default): ownership is set at every start, which is slow with many files. `OnRootMismatch`: only when the top directory has different ownership.',
      sysctls: 'Kernel parameters of the pod.',
      seLinuxOptions: 'SELinux label of the containers.',
      seLinuxChangePolicy: '`MountOption` or `Recursive`: how volumes get their SELinux label.',
      seccompProfile: 'Which system calls are allowed.',
      appArmorProfile: 'AppArmor profile of the containers.',
      windowsOptions: 'Settings for Windows.',
    },
    Sysctl: { name: 'Name of the parameter, such as `net.core.somaxconn`.', value: 'Its value.' },
    SeccompProfile: {
      type: '`RuntimeDefault`, `Unconfined`, or `Localhost` with localhostProfile.',
      localhostProfile: 'Path of the profile below the directory of profiles of the node.',
    },
    AppArmorProfile: {
      type: '`RuntimeDefault`, `Unconfined`, or `Localhost` with localhostProfile.',
      localhostProfile: 'Name of a profile that is loaded on the node.',
    },
    SELinuxOptions: {
      user: 'User of the label.',
      role: 'Role of the label.',
      type: 'Type of the label.',
      level: 'Level of the label.',
    },
    WindowsSecurityContextOptions: {
      gmsaCredentialSpecName: 'Name of the GMSA credential specification.',
      gmsaCredentialSpec: 'The specification itself.',
      runAsUserName: 'User of the processes.',
      hostProcess: 'True: the containers run on the host itself. Must be the same for all containers of a pod.',
    },
    LocalObjectReference: { '': 'An object of the same namespace.', name: 'Name of the referenced object.' },
    Binding: {
      '': 'Assigns a pod to a node. A scheduler sends it to pods/NAME/binding.',
      target: 'The node: kind Node and its name.',
    },
  },
};
