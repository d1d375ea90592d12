import { SOURCES } from './core-volumes.ts';
import { CONDITION, type Texts } from './texts.ts';

const MODES =
  '`ReadWriteOnce` (one node), `ReadWriteOncePod` (one pod; alone in the list), `ReadWriteMany` and `ReadOnlyMany` (many nodes).';

export const CORE_STORAGE: Texts = {
  prefix: 'io.k8s.api.core.v1',
  texts: {
    PersistentVolumeClaim: {
      '': 'A request for storage. It is bound permanently to one PersistentVolume and keeps its data when pods are replaced. Deletion waits until no pod uses it; the reclaim policy of the volume then determines what happens to the data.',
      spec: 'Requested storage. After binding, only the storage request (increases) and volumeAttributesClassName can be changed.',
      status: 'Binding state and actual properties of the volume.',
    },
    PersistentVolumeClaimSpec: {
      accessModes: `How it will be mounted; at least one. ${MODES} Cannot be changed.`,
      selector:
        'Binds only to volumes with these labels. Disables dynamic provisioning: the volume must already exist.',
      resources:
        'Requested size. `requests.storage` can be increased later if the class allows expansion. It can be decreased only to cancel an expansion, and never below the current capacity.',
      volumeName:
        'Name of the volume it is bound to. Set it in advance to request a specific volume. Cannot be changed once set.',
      storageClassName:
        'Class that provides the volume. If omitted: the default class, even one created later. `""`: binds only to existing volumes without a class. Cannot be changed once set. Perdure has `standard` (default) and `standard-retain`.',
      volumeMode: '`Filesystem` (default) or `Block`, a raw device. Cannot be changed.',
      dataSource:
        'Source of the initial data: a VolumeSnapshot or another claim of the namespace. Same as dataSourceRef for those.',
      dataSourceRef:
        'Source of the initial data; kinds beyond snapshots and claims are possible with a volume populator. The size must be no less than that of the source.',
      volumeAttributesClassName:
        'VolumeAttributesClass with properties of the volume that can change while it is used, such as its throughput. It can be changed, not removed.',
    },
    PersistentVolumeClaimStatus: {
      phase:
        '`Pending` (not bound yet; `kubectl describe` or `perdure why` shows the reason), `Bound`, or `Lost` (its volume and data no longer exist).',
      accessModes: 'Access modes of the volume.',
      capacity: 'Actual size of the volume. Updated when an expansion completes.',
      conditions:
        'Operations in progress and errors: Resizing, FileSystemResizePending (a pod has to mount it), ControllerResizeError, NodeResizeError, ModifyingVolume, ModifyVolumeError.',
      allocatedResources: 'Target size of an expansion; counted against quotas.',
      allocatedResourceStatuses:
        'Progress of the expansion: ControllerResizeInProgress, NodeResizePending, NodeResizeInProgress; ControllerResizeInfeasible and NodeResizeInfeasible if the size cannot be provided, in which case request less.',
      currentVolumeAttributesClassName: 'VolumeAttributesClass currently applied.',
      modifyVolumeStatus: 'State of a VolumeAttributesClass change in progress.',
    },
    PersistentVolumeClaimCondition: { ...CONDITION, lastProbeTime: 'When the condition was last checked.' },
    ModifyVolumeStatus: {
      targetVolumeAttributesClassName: 'VolumeAttributesClass it is being changed to.',
      status:
        '`Pending` (the class is missing), `InProgress`, or `Infeasible` (the driver refuses it: choose another one).',
    },
    VolumeResourceRequirements: {
      requests: 'Minimum size; `storage` is the key.',
      limits: 'Maximum acceptable size. Usually omitted.',
    },
    TypedLocalObjectReference: {
      '': 'An object of the same namespace, of any kind.',
      apiGroup: 'API group; omitted for the core group.',
      kind: 'Kind of the referenced object.',
      name: 'Name of the referenced object.',
    },
    TypedObjectReference: {
      '': 'An object of any kind.',
      apiGroup: 'API group; omitted for the core group.',
      kind: 'Kind of the referenced object.',
      name: 'Name of the referenced object.',
      namespace: 'Its namespace. Default: the same. Others are behind a feature gate that is off by default.',
    },
    PersistentVolume: {
      '': 'A piece of storage of the cluster. Created dynamically by a provisioner for a claim, or statically by an administrator; it outlives pods and, with reclaim policy Retain, claims.',
      spec: 'Properties and source of the volume. The source cannot be changed.',
      status: 'Binding state of the volume.',
    },
    PersistentVolumeSpec: {
      ...SOURCES,
      capacity:
        'Size of the volume, under the key `storage`. The annotation perdure.dev/size-limit records how it is enforced (none, project-quota, file-system).',
      accessModes: `How it can be mounted. ${MODES}`,
      claimRef:
        'The claim that the volume is bound to. Setting it manually without a uid reserves the volume for that claim. After the claim is deleted, the reference remains and the volume is Released: remove the reference to make the volume available again, with its data.',
      persistentVolumeReclaimPolicy:
        'What happens when the claim is deleted: `Retain` (default for static volumes) keeps volume and data, `Delete` (default for storage classes) deletes both. `Recycle` is obsolete. Can be changed at any time: set Retain before you delete a claim whose data you need.',
      storageClassName: 'Class it belongs to; only claims of that class get it. Empty: those without one.',
      mountOptions: 'Mount options. They are not validated; an invalid option makes the mount fail.',
      volumeMode: '`Filesystem` (default) or `Block`. Cannot be changed.',
      nodeAffinity: 'Nodes that can access the volume; pods that use it are scheduled only on them. Can be set once.',
      volumeAttributesClassName: 'VolumeAttributesClass of the volume.',
      csi: 'A volume of a CSI driver.',
      local: 'A path of one node; needs nodeAffinity.',
    },
    VolumeNodeAffinity: { required: 'Nodes that can reach the volume.' },
    PersistentVolumeStatus: {
      phase:
        '`Pending`, `Available` (free), `Bound`, `Released` (its claim was deleted, its data remains), or `Failed` (deleting it failed).',
      message: 'Why it failed.',
      reason: 'Machine-readable reason for the failure.',
      lastPhaseTransitionTime: 'When the volume entered this phase.',
    },
    TopologySelectorTerm: { matchLabelExpressions: 'Requirements on node labels; all must match.' },
    TopologySelectorLabelRequirement: { key: 'Key of the label.', values: 'Values it may have.' },
  },
};
