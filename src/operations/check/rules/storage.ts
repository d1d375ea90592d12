import { kubectl } from '../../base/commands.ts';
import { outlivesPod } from '../../base/facts/lasting.ts';
import { variablesOf } from '../../base/facts/settings.ts';
import { fix, risk } from '../../base/finding.ts';
import type { StorageClass } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { imageName } from '../../databases/image-name.ts';
import { type Asked, check, edited, inTemplate, patched, remade } from '../rule.ts';

const inside = (path: string, folder: string): boolean => path === folder || path.startsWith(`${folder}/`);
const trimmed = (path: string): string => path.replace(/(.)\/+$/, '$1');

/** Arguments that name another data folder than that of the image. */
const ELSEWHERE = /--(dbpath|data-?dir|datadir|dir|path\.data)\b|^-D|config/;

const DATA_VARIABLE = /^(PGDATA|\w+_DATA_?DIR|KAFKA_(CFG_)?LOG_DIRS|path\.data)$/;

/** Mounts that hold the data of the database; null when it may lie elsewhere. */
function dataMounts({ database, main, set, world }: Asked) {
  if (database?.storesData !== true) return null;
  const values = variablesOf(main, set, world);
  const names = [...values.keys(), ...(main.env ?? []).map(({ name }) => name)];
  const named = names.filter((name) => DATA_VARIABLE.test(name)).flatMap((name) => (values.get(name) ?? '').split(','));
  if (named.some((path) => !path.startsWith('/')) || named.length + database.storage.usualPaths.length === 0)
    return null;
  if ([...(main.command ?? []), ...(main.args ?? [])].some((arg) => ELSEWHERE.test(arg))) return null;
  // All images of Bitnami keep their data below one folder.
  const folders = named.length > 0 ? named : [...database.storage.usualPaths, '/bitnami'];
  return (main.volumeMounts ?? []).filter(({ mountPath }) =>
    folders.some((folder) => inside(folder, trimmed(mountPath)) || inside(trimmed(mountPath), folder)),
  );
}

const CLAIMS = {
  text: 'What is not on a persistent volume ends with the pod; a claim template gives each member its own volume for good.',
  source: 'spec.volumeClaimTemplates',
};

/** The data of a database goes with its pod. */
export const dataNotKept = check({
  id: 'data-not-kept',
  severity: 'warning',
  summary: "The database's data is not on a persistent volume",
  rule: CLAIMS,
  finds(asked) {
    const { spec, database, main, set } = asked;
    if (database?.storesData !== true) return null;
    const mounts = dataMounts(asked);
    if ((mounts ?? main.volumeMounts ?? []).some(({ name }) => outlivesPod(name, set))) return null;
    const scratch = mounts?.find(({ name }) => spec.volumes?.some((each) => each.name === name && each.emptyDir));
    const own = mounts === null ? 'no volume that lasts' : 'the file system of the container';
    const where = scratch === undefined ? own : `the emptyDir ${scratch.name}`;
    // Many a Redis is a cache.
    const severity = database?.name === 'Redis' ? 'risk' : 'warning';
    return {
      severity,
      says: `${database?.name} of container ${main.name} keeps its data in ${where}: it is gone when the pod is replaced`,
      ways: [
        edited(asked, 'save the data, then make the set anew with a volumeClaimTemplate mounted where the data lies'),
      ],
    };
  },
});

/** PostgreSQL refuses to make its data directory where a file system has put lost+found. */
export const dataOnMountPoint = check({
  id: 'data-on-mount-point',
  severity: 'risk',
  summary: 'The data directory is the root of a volume, where lost+found prevents the first start',
  rule: {
    text: 'A new ext4 volume is not empty: it has lost+found at its root, and initdb refuses a directory that is not empty. PGDATA has to be a folder below the mount.',
    source: 'hub.docker.com/_/postgres, PGDATA',
  },
  finds(asked) {
    const { database, main, set } = asked;
    const { name, tag } = imageName(main.image);
    if (database?.name !== 'PostgreSQL' || name === 'patroni' || name.startsWith('spilo')) return null;
    const claims = new Set((set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata.name));
    const named = variablesOf(main, set, asked.world).get('PGDATA');
    if (named === undefined && Number.parseInt(tag, 10) >= 18) return null;
    const data = trimmed(named ?? '/var/lib/postgresql/data');
    const mount = main.volumeMounts?.find(
      ({ mountPath, subPath = '', name: volume }) =>
        trimmed(mountPath) === data && subPath === '' && claims.has(volume),
    );
    if (mount === undefined) return null;
    const env = [{ name: 'PGDATA', value: `${data}/pgdata` }];
    return {
      says: `the data directory ${data} is the root of volume ${mount.name}: on a file system with lost+found the first start fails`,
      ways: [
        inTemplate(
          asked,
          'for a new set: put the data into a folder of the volume',
          { containers: [{ name: main.name, env }] },
          risk('members that have data at the root would start empty: for new sets only'),
        ),
      ],
    };
  },
});

/** All members write to one volume. */
export const sharedClaim = check({
  id: 'shared-claim',
  severity: 'warning',
  summary: 'All replicas write to the same PersistentVolumeClaim',
  rule: {
    text: 'A claim named in the template is the same for every member; only a claim template makes one for each.',
    source: 'spec.template.spec.volumes[].persistentVolumeClaim',
  },
  finds(asked) {
    // A claim template takes the place of a volume of its name.
    const own = new Set((asked.set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata.name));
    const shared = (asked.spec.volumes ?? []).filter(
      ({ name, persistentVolumeClaim: claim }) =>
        claim !== undefined &&
        !own.has(name) &&
        claim.readOnly !== true &&
        (dataMounts(asked) ?? asked.main.volumeMounts)?.some(
          (mount) => mount.name === name && mount.readOnly !== true && !mount.subPathExpr,
        ),
    );
    if (asked.replicas < 2 || asked.database === null || shared.length === 0) return null;
    const claims = listed(shared.map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? ''));
    return {
      says: `all ${asked.replicas} members write to the same claim ${claims}`,
      ways: [edited(asked, 'take a volumeClaimTemplate in its place')],
    };
  },
});

export const hostPathData = check({
  id: 'host-path-data',
  severity: 'risk',
  summary: 'The data is on a hostPath volume',
  rule: {
    text: 'A hostPath is whatever the node has there: a pod that comes to another node finds other data, or none.',
    source: 'spec.template.spec.volumes[].hostPath',
  },
  finds(asked) {
    const paths = new Map((asked.spec.volumes ?? []).map(({ name, hostPath }) => [name, hostPath]));
    const mount = dataMounts(asked)?.find(({ name }) => paths.get(name) !== undefined);
    if (mount === undefined) return null;
    return {
      says: `its data lies in ${paths.get(mount.name)?.path} of whatever node a member runs on`,
      ways: [edited(asked, 'take a volumeClaimTemplate; for disks of nodes one with a class of local volumes')],
    };
  },
});

/** A volume that is paid for and that nobody writes to. */
export const claimUnmounted = check({
  id: 'claim-unmounted',
  severity: 'risk',
  summary: 'No container mounts a volumeClaimTemplate',
  rule: CLAIMS,
  finds(asked) {
    const { spec, set } = asked;
    const used = new Set(
      [...(spec.initContainers ?? []), ...spec.containers].flatMap(({ volumeMounts = [], volumeDevices = [] }) =>
        [...volumeMounts, ...volumeDevices].map(({ name }) => name),
      ),
    );
    const idle = (set.spec.volumeClaimTemplates ?? []).filter(({ metadata }) => !used.has(metadata.name ?? ''));
    if (idle.length === 0) return null;
    return {
      says: `no container mounts ${listed(idle.map(({ metadata }) => metadata.name ?? ''))}: what the members write is not on it`,
      ways: [edited(asked, 'mount it where the data lies')],
    };
  },
});

/** The classes that the claims of a set name, as far as they are seen. */
function classesOf({ set, world }: Asked): readonly StorageClass[] {
  const names = new Set((set.spec.volumeClaimTemplates ?? []).map(({ spec }) => spec?.storageClassName));
  return world.observed.classes.filter(({ metadata }) => names.has(metadata.name ?? ''));
}

const ofVolume = { text: 'What happens to a volume when its claim is deleted.' };

/** Deleting a claim, or the namespace, deletes the data. */
export const reclaimDelete = check({
  id: 'reclaim-delete',
  severity: 'risk',
  summary: 'Deleting a claim deletes its data',
  rule: {
    text: `${ofVolume.text} Delete removes the data at once and for good, Retain leaves it to be bound again.`,
    source: 'StorageClass reclaimPolicy, PersistentVolume spec.persistentVolumeReclaimPolicy',
  },
  finds(asked) {
    const { database, set, world, name, namespace } = asked;
    if (database === null) return null;
    const claims = (set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => `${metadata.name}-${name}-`);
    const volumes = world.observed.volumes.filter(
      ({ spec }) =>
        spec.claimRef?.namespace === namespace &&
        claims.some(
          (prefix) => spec.claimRef?.name?.startsWith(prefix) && /^\d+$/.test(spec.claimRef.name.slice(prefix.length)),
        ),
    );
    const deleted = volumes.filter(({ spec }) => spec.persistentVolumeReclaimPolicy === 'Delete');
    if (deleted.length > 0) {
      const names = deleted.map(({ metadata }) => metadata.name ?? '');
      return {
        says: `whoever deletes a claim of it (or the namespace) deletes the data: ${listed(names)} ${names.length === 1 ? 'has' : 'have'} the reclaim policy Delete`,
        ways: [
          fix(
            'keep the volumes when their claims go',
            names.map((volume) =>
              kubectl(undefined, 'patch', 'pv', volume, '-p', '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'),
            ),
          ),
        ],
      };
    }
    const [first] =
      volumes.length > 0 ? [] : classesOf(asked).filter(({ reclaimPolicy = 'Delete' }) => reclaimPolicy === 'Delete');
    if (first === undefined) return null;
    const className = first.metadata.name ?? '';
    const patch = { reclaimPolicy: 'Retain' };
    return {
      says: `whoever deletes a claim of it (or the namespace) deletes the data: class ${className} has the reclaim policy Delete`,
      ways: [
        {
          ...fix('make the class anew with Retain; volumes that exist keep their own policy', [
            `${kubectl(undefined, 'get', 'sc', className, '-o', 'yaml')} | sed 's/^reclaimPolicy: Delete/reclaimPolicy: Retain/' > class.yaml`,
            kubectl(undefined, 'replace', '--force', '-f', 'class.yaml'),
          ]),
          patch: { kind: 'StorageClass', name: className, patch },
        },
      ],
    };
  },
});

/** Volumes are made before the scheduler has looked where a pod can run. */
export const bindsTooEarly = check({
  id: 'class-binds-early',
  severity: 'risk',
  summary: 'A zonal StorageClass provisions volumes before pods are scheduled',
  rule: {
    text: 'With Immediate a volume is made somewhere before its pod is placed; where volumes belong to a zone the pod may then fit nowhere.',
    source: 'StorageClass volumeBindingMode',
  },
  finds(asked) {
    const early = classesOf(asked).find(
      ({ volumeBindingMode = 'Immediate', provisioner }) =>
        volumeBindingMode === 'Immediate' && ZONAL.test(provisioner),
    );
    if (early === undefined) return null;
    const name = early.metadata.name ?? '';
    return {
      says: `class ${name} makes volumes (which belong to one zone) before the pods are placed`,
      ways: [
        {
          ...fix('make the class anew with WaitForFirstConsumer', [
            `${kubectl(undefined, 'get', 'sc', name, '-o', 'yaml')} | sed 's/^volumeBindingMode: Immediate/volumeBindingMode: WaitForFirstConsumer/' > class.yaml`,
            kubectl(undefined, 'replace', '--force', '-f', 'class.yaml'),
          ]),
          patch: { kind: 'StorageClass', name, patch: { volumeBindingMode: 'WaitForFirstConsumer' } },
        },
      ],
    };
  },
});

/** Disks of clouds, which belong to a zone. */
const ZONAL =
  /^(kubernetes\.io\/(aws-ebs|gce-pd|azure-disk|cinder)|ebs\.csi\.aws\.com|pd\.csi\.storage\.gke\.io|disk\.csi\.azure\.com|cinder\.csi\.openstack\.org)$/;

export const classFixedSize = check({
  id: 'class-fixed-size',
  severity: 'note',
  summary: 'The StorageClass does not allow volume expansion',
  rule: {
    text: 'Claims can be made larger only when their class allows it.',
    source: 'StorageClass allowVolumeExpansion',
  },
  finds(asked) {
    const fixed = classesOf(asked).find(({ allowVolumeExpansion }) => allowVolumeExpansion !== true);
    if (fixed === undefined || asked.database === null) return null;
    const name = fixed.metadata.name ?? '';
    const patch = { allowVolumeExpansion: true };
    return {
      says: `class ${name} does not let volumes grow: a full one means moving the data`,
      ways: [
        {
          ...fix(
            'allow it, where the driver can',
            kubectl(undefined, 'patch', 'sc', name, '-p', JSON.stringify(patch)),
          ),
          patch: { kind: 'StorageClass', name, patch },
        },
      ],
    };
  },
});

/** Drivers that left Kubernetes; their names work for as long as the CSI driver stands behind them. */
const SUCCESSORS: Readonly<Record<string, string>> = {
  'kubernetes.io/aws-ebs': 'ebs.csi.aws.com',
  'kubernetes.io/gce-pd': 'pd.csi.storage.gke.io',
  'kubernetes.io/azure-disk': 'disk.csi.azure.com',
  'kubernetes.io/azure-file': 'file.csi.azure.com',
  'kubernetes.io/cinder': 'cinder.csi.openstack.org',
  'kubernetes.io/vsphere-volume': 'csi.vsphere.vmware.com',
};

export const classDriverRemoved = check({
  id: 'class-driver-removed',
  severity: 'risk',
  summary: 'A StorageClass names a removed in-tree driver',
  rule: {
    text: 'Volume drivers within Kubernetes were removed; their names are passed on to the CSI driver, which has to be installed.',
    source: 'KEP-625',
  },
  finds(asked) {
    const old = classesOf(asked).find(({ provisioner }) => SUCCESSORS[provisioner] !== undefined);
    if (old === undefined) return null;
    const name = old.metadata.name ?? '';
    const provisioner = SUCCESSORS[old.provisioner]!;
    return {
      says: `class ${name} names the removed driver ${old.provisioner}: its claims stay Pending where ${provisioner} is not installed`,
      ways: [
        {
          ...fix('make the class anew for the driver that took over', [
            `${kubectl(undefined, 'get', 'sc', name, '-o', 'yaml')} | sed 's|^provisioner: .*|provisioner: ${provisioner}|' > class.yaml`,
            kubectl(undefined, 'replace', '--force', '-f', 'class.yaml'),
          ]),
          patch: { kind: 'StorageClass', name, patch: { provisioner } },
        },
      ],
    };
  },
});

/** Claims that go with the set, or with its members. */
export const claimsGoWithSet = check({
  id: 'claims-go-with-set',
  severity: 'risk',
  summary: 'Deleting or scaling down the StatefulSet deletes its claims',
  rule: {
    text: 'With Delete the claims of a set are deleted with it (whenDeleted), or with each member that is scaled away (whenScaled).',
    source: 'spec.persistentVolumeClaimRetentionPolicy, KEP-1847',
  },
  finds(asked) {
    const policy = asked.set.spec.persistentVolumeClaimRetentionPolicy;
    const fields = (['whenDeleted', 'whenScaled'] as const).filter((field) => policy?.[field] === 'Delete');
    if (asked.database === null || fields.length === 0) return null;
    const when = fields.map((field) => (field === 'whenDeleted' ? 'deletes the set' : 'scales it down'));
    const retain = Object.fromEntries(fields.map((field) => [field, 'Retain']));
    return {
      says: `whoever ${when.join(' or ')} deletes the data of the members with it`,
      ways: [patched(asked, 'keep the claims', { spec: { persistentVolumeClaimRetentionPolicy: retain } })],
    };
  },
});

export const classUnnamed = check({
  id: 'class-unnamed',
  severity: 'note',
  summary: 'A volumeClaimTemplate has no storageClassName',
  rule: {
    text: 'A claim without a class gets the default one of the cluster, whatever that is when it is made.',
    source: 'spec.volumeClaimTemplates[].spec.storageClassName',
  },
  finds(asked) {
    const { set, database, world } = asked;
    const open = (set.spec.volumeClaimTemplates ?? []).filter(({ spec }) => spec?.storageClassName === undefined);
    if (database === null || open.length === 0) return null;
    const names = listed(open.map(({ metadata }) => metadata.name ?? ''));
    return {
      says: `${names} ${open.length === 1 ? 'names' : 'name'} no storage class: the default class of ${world.observed.written ? 'each cluster' : 'the cluster'} decides on speed and on what happens to deleted data`,
      ways: [
        remade(asked, 'name the class', { spec: { volumeClaimTemplates: named(set.spec.volumeClaimTemplates ?? []) } }),
      ],
    };
  },
});

/** The whole templates: they are replaced as one list. */
const named = (templates: readonly { readonly metadata: object; readonly spec?: object }[]): object[] =>
  templates.map(({ metadata, spec }) => ({ metadata, spec: { storageClassName: 'CLASS', ...spec } }));
