import { quantityValue } from '../../../base/quantity.ts';
import { created, deletion, labelled, type MeasuredKind, NOTHING, one, oneOf, truth } from './family.ts';

export const STORAGE: readonly MeasuredKind[] = [
  {
    group: '',
    plural: 'persistentvolumeclaims',
    prefix: 'kube_persistentvolumeclaim_',
    label: 'persistentvolumeclaim',
    families: [
      created,
      deletion,
      [
        'info',
        'Storage class, volume and volume mode of the claim.',
        ({ spec }) =>
          labelled({
            storageclass: spec.storageClassName ?? '<none>',
            volumename: spec.volumeName,
            volumemode: spec.volumeMode,
          }),
      ],
      ['status_phase', 'Current phase.', oneOf('phase', ['Lost', 'Bound', 'Pending'], ({ status }) => status?.phase)],
      [
        'resource_requests_storage_bytes',
        'Requested storage in bytes.',
        ({ spec }) => one(quantityValue(spec.resources?.requests?.storage ?? '0')),
      ],
      [
        'access_mode',
        'Access modes of the claim.',
        ({ spec }) => (spec.accessModes ?? []).map((mode: string) => [{ access_mode: mode }, 1]),
      ],
      [
        'status_condition',
        'Status conditions.',
        ({ status }) =>
          (status?.conditions ?? []).map(({ type, status: is }: { type: string; status: string }) => [
            { type, status: is.toLowerCase() },
            1,
          ]),
      ],
    ],
  },
  {
    group: '',
    plural: 'persistentvolumes',
    prefix: 'kube_persistentvolume_',
    label: 'persistentvolume',
    families: [
      [
        'capacity_bytes',
        'Capacity of the volume in bytes.',
        ({ spec }) => one(quantityValue(spec.capacity?.storage ?? '0')),
      ],
      [
        'status_phase',
        'Current phase.',
        oneOf('phase', ['Pending', 'Available', 'Bound', 'Released', 'Failed'], ({ status }) => status?.phase),
      ],
      [
        'claim_ref',
        'Claim that the volume is bound to.',
        ({ spec: { claimRef } }) =>
          claimRef === undefined ? NOTHING : labelled({ name: claimRef.name, claim_namespace: claimRef.namespace }),
      ],
      ['info', 'Storage class of the volume.', ({ spec }) => labelled({ storageclass: spec.storageClassName })],
      created,
    ],
  },
  {
    group: 'storage.k8s.io',
    plural: 'storageclasses',
    prefix: 'kube_storageclass_',
    label: 'storageclass',
    families: [
      [
        'info',
        'Provisioner and policies of the storage class.',
        ({ provisioner, reclaimPolicy, volumeBindingMode }) =>
          labelled({ provisioner, reclaim_policy: reclaimPolicy, volume_binding_mode: volumeBindingMode }),
      ],
      created,
    ],
  },
  {
    group: 'storage.k8s.io',
    plural: 'volumeattachments',
    prefix: 'kube_volumeattachment_',
    label: 'volumeattachment',
    families: [
      [
        'info',
        'Attacher and node of the attachment.',
        ({ spec }) => labelled({ attacher: spec.attacher, node: spec.nodeName }),
      ],
      [
        'spec_source_persistentvolume',
        'PersistentVolume of the attachment.',
        ({ spec }) => labelled({ volumename: spec.source?.persistentVolumeName }),
      ],
      ['status_attached', 'Whether the volume is attached.', ({ status }) => truth(status?.attached)],
      created,
    ],
  },
];
