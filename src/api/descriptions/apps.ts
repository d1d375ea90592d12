import { CONDITION, type Texts } from './texts.ts';

export const APPS: Texts = {
  prefix: 'io.k8s.api.apps.v1',
  texts: {
    StatefulSet: {
      '': 'Manages pods with stable identities: NAME-0, NAME-1 and so on. Each has its own DNS name and volumes, which a replacement pod keeps. Names, claims and DNS names are stable; IP addresses and nodes are not. Deleting the StatefulSet deletes its pods in no particular order: scale to 0 first if the order matters.',
      spec: 'Desired state. Only replicas, ordinals, template, updateStrategy, revisionHistoryLimit, persistentVolumeClaimRetentionPolicy and minReadySeconds can be changed later.',
      status: 'State of the pods as last observed by the controller; observedGeneration shows how current it is.',
    },
    StatefulSetSpec: {
      replicas:
        'Desired number of pods; 0 or more, default 1. Scaling up creates the lowest missing ordinal first, scaling down deletes the highest first, and both take precedence over updates. Claims of deleted pods are retained unless persistentVolumeClaimRetentionPolicy.whenScaled is Delete. The annotation perdure.dev/reserved-ordinals skips individual ordinals.',
      selector:
        'Selects the pods of the StatefulSet; must match the template labels and cannot be changed. Matching pods that have no controller and are named SET-ORDINAL are adopted; a pod whose labels stop matching is released.',
      template:
        'Pod template. The controller overwrites hostname and subdomain, adds the labels statefulset.kubernetes.io/pod-name, apps.kubernetes.io/pod-index and controller-revision-hash, and adds one volume per claim template. restartPolicy must be Always. A change creates a new revision, which updateStrategy rolls out.',
      volumeClaimTemplates:
        'Templates for per-pod PersistentVolumeClaims, named TEMPLATE-SET-ORDINAL. Claims are created before the pod, reused by name when the pod is replaced, and mounted by the template name. The list cannot be changed, and existing claims are used unmodified; the annotation perdure.dev/claim-template-growth enables expanding them.',
      serviceName:
        'Name of the headless Service that gives the pods their DNS names, POD.SERVICE.NAMESPACE.svc.ZONE. You must create the Service, with a selector that matches the pods. If unset (default), the pods have no individual DNS names. Cannot be changed.',
      podManagementPolicy:
        '`OrderedReady` (default): pods are created one at a time, each after all lower ordinals are ready and available, and scaled down one at a time from the highest ordinal. `Parallel`: pods are created and deleted without waiting for each other. Rolling updates replace one pod at a time under both policies (see maxUnavailable). Cannot be changed.',
      updateStrategy: 'How template changes are applied to existing pods. Default: RollingUpdate.',
      revisionHistoryLimit:
        'Number of unused template revisions kept for rollback (`kubectl rollout undo`). Default 10; 0 keeps none, a negative number keeps all.',
      minReadySeconds:
        'Seconds a pod must have been continuously ready before it counts as available; default 0. Ordered creation, scale-down and rolling updates wait for availability. Changing it does not create a revision, but may make pods unavailable again.',
      persistentVolumeClaimRetentionPolicy:
        'Whether claims are deleted on scale-down or with the StatefulSet. Default: always retained. Deleting or evicting a single pod never deletes its claim.',
      ordinals:
        'How pods are numbered. Default: from 0. To skip individual ordinals, use the annotation perdure.dev/reserved-ordinals.',
    },
    StatefulSetOrdinals: {
      start:
        'Ordinal of the first pod; 0 or more, default 0. Ordinals run from start to start+replicas-1. After a change, missing pods are created first, then pods outside the new range are deleted as in a scale-down; partition is relative to start. Useful for migrating a StatefulSet between clusters pod by pod.',
    },
    StatefulSetPersistentVolumeClaimRetentionPolicy: {
      '': 'The values are `Retain` and `Delete`. Delete is implemented with owner references on the claims; claims owned by another controller are not modified. Changes also apply to existing claims.',
      whenDeleted:
        '`Retain` (default) keeps the claims when the StatefulSet is deleted; `Delete` deletes them after the pods. Deletion with propagation policy Orphan always keeps them.',
      whenScaled:
        '`Retain` (default) keeps the claims of a scaled-down pod, so scaling up again reuses the data. `Delete` deletes them after the pod; the data is deleted too if the reclaim policy of the volume is Delete.',
    },
    StatefulSetUpdateStrategy: {
      type: '`RollingUpdate` (default): pods are deleted from the highest ordinal down and recreated at the new revision. `OnDelete`: a pod is updated only when you delete it.',
      rollingUpdate: 'Parameters for RollingUpdate. Not allowed with OnDelete.',
    },
    RollingUpdateStatefulSetStrategy: {
      partition:
        'Pods whose index (ordinal minus ordinals.start) is below this number keep the old revision, even when recreated; default 0. For a canary, set it to replicas-1, verify the highest pod, then lower it. Raising it does not roll back pods that are already updated.',
      maxUnavailable:
        'Maximum number of unavailable pods during an update: a number of at least 1, or a percentage of replicas, rounded down but at least 1. Behind the feature gate MaxUnavailableStatefulSet, which is off by default in v1.36: the field is then dropped, and 1 applies. The annotation `perdure.dev/max-unavailable-counting: corrected` enables it for one StatefulSet and prevents broken pods from exhausting the budget.',
    },
    StatefulSetStatus: {
      observedGeneration:
        'metadata.generation of the spec this status was computed from. While it is lower than metadata.generation, the controller has not processed the latest spec.',
      replicas: 'Existing pods of the StatefulSet, including terminating pods and pods awaiting scale-down.',
      readyReplicas: 'Pods that are running and have the condition Ready.',
      availableReplicas: 'Pods that have been ready for minReadySeconds.',
      currentReplicas: 'Pods at currentRevision that are not terminating.',
      updatedReplicas:
        'Pods at updateRevision that are not terminating. Equal to currentReplicas when no update is in progress.',
      currentRevision:
        'Name of the ControllerRevision in use before the update. Set to updateRevision once all pods are updated and ready; pods below partition are recreated from it.',
      updateRevision: 'Name of the ControllerRevision of the current template.',
      collisionCount:
        'Number of hash collisions for the name of a new ControllerRevision. It is an input to the hash in that name.',
      conditions:
        'None in v1.36. With the annotation `perdure.dev/conditions: "true"` there are Available, Progressing and Blocked, for `kubectl wait`.',
    },
    StatefulSetCondition: CONDITION,
    ControllerRevision: {
      '': 'A snapshot of the pod template of a StatefulSet or DaemonSet, used to create pods and to roll back. Created by controllers; the data cannot be changed.',
      data: 'The template as a patch for the owner. Cannot be changed.',
      revision:
        'Sequence number among the revisions of the same owner; the highest is the newest. Rolling back to an old template gives its revision a new number.',
    },
    Deployment: {
      '': 'Manages a set of interchangeable pods and replaces them gradually when the template changes. For pods with stable names or dedicated volumes, use a StatefulSet.',
      spec: 'Desired state. Everything except the selector can be changed.',
      status: 'State last observed by the controller.',
    },
    DeploymentSpec: {
      replicas: 'Number of pods; 0 or more, default 1.',
      selector: 'Which pods and ReplicaSets belong to it; must match the labels of the template. Cannot be changed.',
      template: 'Pod template. A change starts a rollout. restartPolicy must be Always.',
      strategy: 'How old pods are replaced. Default: RollingUpdate with maxSurge and maxUnavailable 25%.',
      minReadySeconds: 'Seconds a pod must have been continuously ready before it counts as available; default 0.',
      revisionHistoryLimit: 'How many ReplicaSets of earlier templates are kept for rollback; default 10.',
      paused:
        'True: changes of the template are not rolled out (scaling still works). Default false. `kubectl rollout pause` and `resume` set it.',
      progressDeadlineSeconds:
        'Seconds without progress after which the condition Progressing becomes False with ProgressDeadlineExceeded; default 600. This does not trigger a rollback. Must be more than minReadySeconds.',
    },
    DeploymentStrategy: {
      type: '`RollingUpdate` (default): old pods are replaced gradually. `Recreate`: all old pods terminate before the first new one starts, so that two versions never run at once.',
      rollingUpdate: 'Parameters for RollingUpdate. Not allowed with Recreate.',
    },
    RollingUpdateDeployment: {
      maxUnavailable:
        'Maximum number of unavailable pods during an update, relative to replicas: a number, or a percentage rounded down. Default 25%. Cannot be 0 if maxSurge is 0.',
      maxSurge:
        'Maximum number of pods above replicas during an update: a number, or a percentage rounded up. Default 25%. Cannot be 0 if maxUnavailable is 0.',
    },
    DeploymentStatus: {
      observedGeneration: 'metadata.generation this status was computed from.',
      replicas: 'Pods that exist and are not terminating, of all templates.',
      updatedReplicas: 'Pods of the current template.',
      readyReplicas: 'Pods with the condition Ready.',
      availableReplicas: 'Pods ready for at least minReadySeconds.',
      unavailableReplicas: 'Pods that are still missing or not available yet.',
      terminatingReplicas: 'Terminating pods, which the other counts exclude.',
      conditions: 'Available, Progressing and ReplicaFailure.',
      collisionCount:
        'Number of hash collisions for the name of a new ReplicaSet. It is an input to the hash in that name.',
    },
    DeploymentCondition: { ...CONDITION, lastUpdateTime: 'When the condition was last written.' },
    ReplicaSet: {
      '': 'Maintains a number of identical pods. Template changes apply only to pods created later.',
      spec: 'Desired state. Everything except the selector can be changed.',
      status: 'State last observed by the controller.',
    },
    ReplicaSetSpec: {
      replicas: 'Number of pods; 0 or more, default 1. On scale-down, unscheduled and unready pods are deleted first.',
      minReadySeconds: 'Seconds a pod must have been continuously ready before it counts as available; default 0.',
      selector: 'Selects the pods; must match the template labels. Cannot be changed.',
      template: 'Template for new pods.',
    },
    ReplicaSetStatus: {
      replicas: 'Pods that exist and are not terminating.',
      fullyLabeledReplicas: 'Non-terminating pods that have all labels of the template.',
      readyReplicas: 'Pods with the condition Ready.',
      availableReplicas: 'Pods ready for at least minReadySeconds.',
      terminatingReplicas: 'Terminating pods, which the other counts exclude.',
      observedGeneration: 'metadata.generation this status was computed from.',
      conditions: 'ReplicaFailure, while pods cannot be created or deleted.',
    },
    ReplicaSetCondition: CONDITION,
    DaemonSet: {
      '': 'Runs one pod on every eligible node, including nodes added later.',
      spec: 'Desired state. Everything except the selector can be changed.',
      status: 'State last observed by the controller.',
    },
    DaemonSetSpec: {
      selector: 'Selects the pods; must match the template labels. Cannot be changed.',
      template:
        'Pod template. Its nodeSelector and affinity decide which nodes get one; nodes with taints need tolerations, a few of which are added automatically (not-ready, unreachable, pressure, unschedulable). restartPolicy must be Always.',
      updateStrategy: 'How template changes are applied to existing pods. Default: RollingUpdate.',
      minReadySeconds: 'Seconds a pod must have been continuously ready before it counts as available; default 0.',
      revisionHistoryLimit: 'How many earlier templates are kept for rollback; default 10.',
    },
    DaemonSetUpdateStrategy: {
      type: '`RollingUpdate` (default): pods are replaced node by node. `OnDelete`: a pod is replaced when you delete it.',
      rollingUpdate: 'Parameters for RollingUpdate.',
    },
    RollingUpdateDaemonSet: {
      maxUnavailable:
        'Maximum number of nodes whose pod is unavailable during an update: a number, or a percentage of the nodes rounded up. Default 1. Must be 0 when maxSurge is not.',
      maxSurge:
        'Maximum number of nodes on which the new pod runs alongside the old one until it is available: a number, or a percentage rounded up. Default 0.',
    },
    DaemonSetStatus: {
      currentNumberScheduled: 'Nodes that should have the pod and have one.',
      numberMisscheduled: 'Nodes that have the pod and should not.',
      desiredNumberScheduled: 'Nodes that should have the pod.',
      numberReady: 'Nodes that should run the pod and have a ready pod.',
      observedGeneration: 'metadata.generation this status was computed from.',
      updatedNumberScheduled: 'Nodes that have a pod of the current template.',
      numberAvailable: 'Nodes whose pod has been ready for minReadySeconds.',
      numberUnavailable: 'Nodes that should have an available pod and have none.',
      collisionCount: 'Number of hash collisions for the name of a new ControllerRevision.',
      conditions: 'Currently unused.',
    },
    DaemonSetCondition: CONDITION,
  },
};
