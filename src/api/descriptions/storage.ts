import type { Texts } from './texts.ts';

export const STORAGE: Texts = {
  prefix: 'io.k8s.api.storage.v1',
  texts: {
    StorageClass: {
      '': 'A class of storage that claims can request. The annotation storageclass.kubernetes.io/is-default-class makes it the default (the newest, if there are several). Only metadata and allowVolumeExpansion can be changed. With the annotation `perdure.dev/volume-expansion: offline`, pods whose claims are expanded by perdure.dev/claim-template-growth are restarted one at a time to resize the file system.',
      provisioner:
        'Provisioner that creates the volumes. `perdure.dev/local` is built in; `kubernetes.io/no-provisioner` uses only existing volumes. Cloud provisioner names work with `perdure up --alias-provisioner`.',
      parameters:
        'Parameters of the provisioner. For perdure.dev/local: `scope` (`node`, `zone`, `cluster`) and `enforce` (`quota`, `loop`).',
      reclaimPolicy:
        '`Delete` (default) or `Retain`: what happens to the volume and its data when the claim is deleted. Use Retain for important data.',
      mountOptions: 'Mount options for the volumes.',
      allowVolumeExpansion: 'Whether claims can be expanded. Default false; can be changed.',
      volumeBindingMode:
        '`Immediate` (default): a volume is provisioned when the claim is created. `WaitForFirstConsumer`: when a pod that uses it is scheduled, where that pod can run. Prefer the latter where volumes are tied to nodes or zones.',
      allowedTopologies: 'Where volumes may be provisioned, by node labels. Default: everywhere.',
    },
    VolumeAttachment: {
      '': 'A request for a driver to attach a volume to a node. Created and deleted by the attach-detach controller.',
      spec: 'The volume and the node. Cannot be changed.',
      status: 'Result of the attach or detach operation.',
    },
    VolumeAttachmentSpec: { attacher: 'Name of the CSI driver.', source: 'The volume.', nodeName: 'The node.' },
    VolumeAttachmentSource: {
      persistentVolumeName: 'Name of the PersistentVolume.',
      inlineVolumeSpec: 'An inline pod volume, for legacy volume types.',
    },
    VolumeAttachmentStatus: {
      attached: 'Whether the volume is attached. Pods wait for this before starting.',
      attachmentMetadata: 'Metadata that the driver passes to the node.',
      attachError: 'Last attach error.',
      detachError: 'Last detach error.',
    },
    VolumeError: { time: 'When the error occurred.', message: 'Error message.', errorCode: 'gRPC code of the error.' },
    VolumeAttributesClass: {
      '': 'Properties of volumes that can be changed while they are in use. The class itself is immutable.',
      driverName: 'Name of the CSI driver.',
      parameters: 'Driver-specific volume attributes.',
    },
    CSIDriver: { '': 'Describes a CSI driver and its requirements.', spec: 'Settings of the driver.' },
    CSIDriverSpec: {
      attachRequired: 'Whether volumes are attached by VolumeAttachments first; default true. Cannot be changed.',
      podInfoOnMount: 'Whether the driver receives pod information on mount; default false.',
      volumeLifecycleModes: '`Persistent` (default) and `Ephemeral`.',
      storageCapacity: 'Whether the scheduler considers CSIStorageCapacity objects; default false.',
      fsGroupPolicy: '`ReadWriteOnceWithFSType` (default), `File` or `None`: when fsGroup of a pod is applied.',
      tokenRequests: 'Service account tokens of the pod to pass to the driver.',
      requiresRepublish: 'Whether volumes are republished periodically, to refresh tokens; default false.',
      seLinuxMount: 'Whether it can mount with an SELinux label; default false.',
      nodeAllocatableUpdatePeriodSeconds: 'How often a node refreshes its volume limit. Default: once.',
      serviceAccountTokenInSecrets:
        'Whether tokens are passed in the secrets instead of the attributes; default false.',
      preventPodSchedulingIfMissing: 'Whether pods with its volumes stay off nodes without the driver; default false.',
    },
    TokenRequest: {
      audience: 'Intended audience of the token.',
      expirationSeconds: 'Lifetime of the token in seconds.',
    },
    CSINode: { '': 'CSI drivers of a node; it has the name of the node.', spec: 'The drivers.' },
    CSINodeSpec: { drivers: 'The drivers.' },
    CSINodeDriver: {
      name: 'Name of the driver.',
      nodeID: 'ID of the node in the driver.',
      topologyKeys: 'Node label keys that determine where volumes are accessible.',
      allocatable: 'Volume limits of the node for this driver.',
    },
    VolumeNodeResources: { count: 'How many volumes of the driver can be attached. Default: no limit.' },
    CSIStorageCapacity: {
      '': 'Available capacity for a storage class in one topology segment. Written by drivers, read by the scheduler.',
      nodeTopology: 'Selects the nodes of the segment.',
      storageClassName: 'Name of the StorageClass.',
      capacity: 'Remaining capacity.',
      maximumVolumeSize: 'The largest volume that can be created.',
    },
  },
};
