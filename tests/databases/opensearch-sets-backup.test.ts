import { inTwoSets, searchBackupTrial } from '../rig/databases/search-backup.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';

const trial = searchBackupTrial('opensearch', '3.5.0');
const SHARED = {
  ...{ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: 'shared' } },
  ...{ provisioner: 'perdure.dev/local', parameters: { scope: 'cluster' } },
};

/** No two pods of either StatefulSet may share a node, although all prefer the same node. */
function keptApart(object) {
  if (object.kind === 'PersistentVolumeClaim')
    Object.assign(object.spec, { storageClassName: 'shared', accessModes: ['ReadWriteMany'] });
  if (object.kind !== 'StatefulSet') return object;
  const { metadata, spec } = object.spec.template;
  metadata.labels = { ...metadata.labels, apart: 'true' };
  const apart = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { apart: 'true' } } };
  const preference = { matchFields: [{ key: 'metadata.name', operator: 'In', values: ['node-1'] }] };
  Object.assign(spec, { nodeSelector: {}, topologySpreadConstraints: [] });
  spec.affinity = {
    podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] },
    nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] },
  };
  return object;
}

describeBackup({
  ...trial,
  variant: 'backup-sets',
  isBrief: true,
  manifests: () => [SHARED, ...inTwoSets(trial.manifests()).map(keptApart)],
  troubles: {},
});
