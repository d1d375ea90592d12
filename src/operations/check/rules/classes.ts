import { kubectl } from '../../base/commands.ts';
import { fix } from '../../base/finding.ts';
import type { StorageClass } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { recreateClass, recreateWith } from '../fixes.ts';
import { check } from '../rule.ts';
import type { Target } from '../target.ts';

/** The observed StorageClasses that the volumeClaimTemplates name. */
export function classesOf({ set, world }: Target): readonly StorageClass[] {
  const names = new Set((set.spec.volumeClaimTemplates ?? []).map(({ spec }) => spec?.storageClassName));
  return world.observed.classes.filter(({ metadata }) => names.has(metadata.name ?? ''));
}

/** Provisioners of cloud block devices. Each volume belongs to one zone, and its new file system belongs to root. */
export const CLOUD_DISK =
  /^(kubernetes\.io\/(aws-ebs|gce-pd|azure-disk|cinder)|ebs\.csi\.aws\.com|pd\.csi\.storage\.gke\.io|disk\.csi\.azure\.com|cinder\.csi\.openstack\.org)$/;

const DELETES_DATA = 'deleting a claim or the namespace deletes the data';

export const reclaimDelete = check({
  id: 'reclaim-delete',
  severity: 'risk',
  summary: 'Deleting a claim deletes its data',
  rule: {
    text: 'When a claim is deleted, the reclaim policy Delete destroys its volume. Retain keeps the volume, so that it can be bound again.',
    source: 'StorageClass reclaimPolicy, PersistentVolume spec.persistentVolumeReclaimPolicy',
  },
  find(target) {
    const { database, set, world, name, namespace } = target;
    if (database === null) return null;
    const prefixes = (set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => `${metadata.name}-${name}-`);
    const isOwn = (claim = ''): boolean =>
      prefixes.some((prefix) => claim.startsWith(prefix) && /^\d+$/.test(claim.slice(prefix.length)));
    const bound = world.observed.volumes.filter(
      ({ spec }) => spec.claimRef?.namespace === namespace && isOwn(spec.claimRef.name),
    );
    const volumes = bound
      .filter(({ spec }) => spec.persistentVolumeReclaimPolicy === 'Delete')
      .map(({ metadata }) => metadata.name ?? '');
    if (volumes.length > 0) {
      const patch = '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}';
      return {
        says: reason(
          'VolumesReclaimDelete',
          { volumes },
          (p) => `the reclaim policy of ${listed(p.volumes)} is Delete; ${DELETES_DATA}`,
        ),
        ways: [
          fix(
            'retain the volumes',
            volumes.map((volume) => kubectl(undefined, 'patch', 'pv', volume, '-p', patch)),
          ),
        ],
      };
    }
    const storageClass = classesOf(target).find(({ reclaimPolicy = 'Delete' }) => reclaimPolicy === 'Delete')?.metadata
      .name;
    if (bound.length > 0 || storageClass === undefined) return null;
    return {
      says: reason(
        'ClassReclaimDelete',
        { storageClass },
        (p) => `StorageClass ${p.storageClass} has reclaimPolicy Delete; ${DELETES_DATA}`,
      ),
      ways: [
        recreateClass(
          storageClass,
          'recreate the StorageClass with Retain (existing volumes keep their policy)',
          'reclaimPolicy',
          'Retain',
        ),
      ],
    };
  },
});

export const classBindsEarly = check({
  id: 'class-binds-early',
  severity: 'risk',
  summary: 'A zonal StorageClass provisions volumes before pods are scheduled',
  rule: {
    text: 'With Immediate binding, a volume is provisioned before its pod is scheduled. The pod may not fit in the zone that the volume got.',
    source: 'StorageClass volumeBindingMode',
  },
  find(target) {
    const storageClass = classesOf(target).find(
      ({ volumeBindingMode = 'Immediate', provisioner }) =>
        volumeBindingMode === 'Immediate' && CLOUD_DISK.test(provisioner),
    )?.metadata.name;
    if (storageClass === undefined) return null;
    return {
      says: reason(
        'ClassBindsImmediately',
        { storageClass },
        (p) => `StorageClass ${p.storageClass} provisions zonal volumes before the pods are scheduled`,
      ),
      ways: [
        recreateClass(
          storageClass,
          'recreate the StorageClass with WaitForFirstConsumer',
          'volumeBindingMode',
          'WaitForFirstConsumer',
        ),
      ],
    };
  },
});

export const classFixedSize = check({
  id: 'class-fixed-size',
  severity: 'note',
  summary: 'The StorageClass does not allow volume expansion',
  rule: {
    text: 'A claim can be expanded only if its StorageClass allows it.',
    source: 'StorageClass allowVolumeExpansion',
  },
  find(target) {
    const name = classesOf(target).find(({ allowVolumeExpansion }) => allowVolumeExpansion !== true)?.metadata.name;
    if (name === undefined || target.database === null) return null;
    const patch = { allowVolumeExpansion: true };
    return {
      says: reason(
        'ClassNotExpandable',
        { storageClass: name },
        (p) =>
          `StorageClass ${p.storageClass} does not allow volume expansion; if a volume fills up, you must move the data`,
      ),
      ways: [
        {
          ...fix(
            'allow expansion, if the driver supports it',
            kubectl(undefined, 'patch', 'sc', name, '-p', JSON.stringify(patch)),
          ),
          patch: { kind: 'StorageClass', name, patch },
        },
      ],
    };
  },
});

/** Removed in-tree drivers, and the CSI drivers that their names are migrated to. */
const CSI_MIGRATION: ReadonlyMap<string, string> = new Map([
  ['kubernetes.io/aws-ebs', 'ebs.csi.aws.com'],
  ['kubernetes.io/gce-pd', 'pd.csi.storage.gke.io'],
  ['kubernetes.io/azure-disk', 'disk.csi.azure.com'],
  ['kubernetes.io/azure-file', 'file.csi.azure.com'],
  ['kubernetes.io/cinder', 'cinder.csi.openstack.org'],
  ['kubernetes.io/vsphere-volume', 'csi.vsphere.vmware.com'],
]);

export const classDriverRemoved = check({
  id: 'class-driver-removed',
  severity: 'risk',
  summary: 'A StorageClass names a removed in-tree driver',
  rule: {
    text: 'The in-tree volume drivers were removed from Kubernetes. Their names work only if the matching CSI driver is installed.',
    source: 'KEP-625',
  },
  find(target) {
    const old = classesOf(target).find(({ provisioner }) => CSI_MIGRATION.has(provisioner));
    if (old === undefined) return null;
    const storageClass = old.metadata.name ?? '';
    const driver = CSI_MIGRATION.get(old.provisioner)!;
    return {
      says: reason(
        'InTreeDriverRemoved',
        { storageClass, provisioner: old.provisioner, driver },
        (p) =>
          `StorageClass ${p.storageClass} uses the removed driver ${p.provisioner}; its claims stay Pending unless ${p.driver} is installed`,
      ),
      ways: [recreateClass(storageClass, 'recreate the StorageClass with the CSI driver', 'provisioner', driver)],
    };
  },
});

export const classUnnamed = check({
  id: 'class-unnamed',
  severity: 'note',
  summary: 'A volumeClaimTemplate has no storageClassName',
  rule: {
    text: "A claim without a storageClassName gets the cluster's default StorageClass at the time it is created.",
    source: 'spec.volumeClaimTemplates[].spec.storageClassName',
  },
  find(target) {
    const all = target.set.spec.volumeClaimTemplates ?? [];
    const templates = all
      .filter(({ spec }) => spec?.storageClassName === undefined)
      .map(({ metadata }) => metadata.name ?? '');
    if (target.database === null || templates.length === 0) return null;
    // Include every template, because a patch replaces the whole list.
    const volumeClaimTemplates = all.map(({ metadata, spec }) => ({
      metadata,
      spec: { storageClassName: 'CLASS', ...spec },
    }));
    return {
      says: reason('NoStorageClassName', { templates }, (p) => {
        const names = listed(p.templates.map((name) => `"${name}"`));
        const subject =
          p.templates.length === 1 ? `volumeClaimTemplate ${names} has` : `volumeClaimTemplates ${names} have`;
        return `${subject} no storageClassName; the cluster's default class decides performance and reclaim policy`;
      }),
      ways: [recreateWith(target, 'name a StorageClass', { spec: { volumeClaimTemplates } })],
    };
  },
});

export const classGone = check({
  id: 'class-gone',
  severity: 'risk',
  summary: 'The StorageClass that provisioned the volumes no longer exists',
  rule: {
    text: 'Bound claims keep working without their StorageClass, but new claims get no volume.',
    source: 'spec.volumeClaimTemplates[].spec.storageClassName',
  },
  find({ set, world }) {
    const { classes, volumes, written } = world.observed;
    if (written || !world.sees('classes')) return null;
    const storageClass = (set.spec.volumeClaimTemplates ?? [])
      .flatMap(({ spec }) => spec?.storageClassName || [])
      .filter((name) => !classes.some(({ metadata }) => metadata.name === name))
      // Report a missing class only if it provisioned a volume. Statically provisioned volumes need no StorageClass
      // object.
      .find((name) =>
        volumes.some(
          ({ metadata, spec }) =>
            spec.storageClassName === name && metadata.annotations?.['pv.kubernetes.io/provisioned-by'],
        ),
      );
    if (storageClass === undefined) return null;
    return {
      says: reason(
        'StorageClassDeleted',
        { storageClass },
        (p) =>
          `StorageClass ${p.storageClass} no longer exists; a new replica, or one that loses its claim, stays Pending`,
      ),
      ways: [
        fix('recreate it, using an existing StorageClass as a model', kubectl(undefined, 'get', 'sc', '-o', 'yaml')),
      ],
    };
  },
});
