import { isSamePath, outlivesPod } from '../../base/facts/lasting.ts';
import { risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { type DataLoss, dataLossOf, dataMountsOf } from '../../databases/data-loss.ts';
import { directoriesOf } from '../../databases/directories.ts';
import { editSet, patchContainer, patchSet } from '../fixes.ts';
import { check } from '../rule.ts';
import { allContainers, type Target } from '../target.ts';

const CLAIM_TEMPLATES = {
  text: 'Only persistent volumes outlive a pod. A volumeClaimTemplate gives each replica its own.',
  source: 'spec.volumeClaimTemplates',
};

const directoryParams = ({ database, main }: Target, { holds, path }: DataLoss) => ({
  database: database?.name,
  container: main.name,
  holds,
  path,
});

const directoryText = (p: ReturnType<typeof directoryParams>): string =>
  `${p.database}'s ${p.holds === 'log' ? 'write-ahead log' : 'data'} directory${p.path === undefined ? '' : ` ${p.path}`}`;

const LOST = 'it is lost when the pod is replaced';

function lossReason(target: Target, loss: DataLoss) {
  const params = { ...directoryParams(target, loss), volume: loss.mount?.name };
  switch (loss.storage) {
    case 'unknown':
      return reason(
        'DataDirectoryUnknown',
        params,
        (p) => `cannot tell whether ${directoryText(p)} is on a persistent volume`,
      );
    case 'ephemeral-volume':
      return reason(
        'DataOnEphemeralVolume',
        params,
        (p) => `${directoryText(p)} is on the ephemeral volume "${p.volume}"; ${LOST}`,
      );
    case 'per-pod-path':
      return reason(
        'DataPathChangesWithPod',
        { ...params, subPathExpr: loss.mount?.subPathExpr },
        (p) =>
          `${directoryText(p)} is mounted with subPathExpr ${p.subPathExpr}, which changes with every pod; each new pod starts empty`,
      );
    default:
      return reason('DataNotOnVolume', params, (p) => `${directoryText(p)} is not on a persistent volume; ${LOST}`);
  }
}

export const dataNotKept = check({
  id: 'data-not-kept',
  severity: 'warning',
  summary: "The database's data is not on a persistent volume",
  rule: CLAIM_TEMPLATES,
  overriddenBy: ['admission'],
  predictsLoss: true,
  find(target) {
    const { set, world, database, main } = target;
    const loss = dataLossOf(set, world);
    if (loss === null || loss.misplaced !== undefined) return null;
    const says = lossReason(target, loss);
    if (loss.storage === 'unknown') return { severity: 'note', says, caveat: loss.caveat };
    const hasVolume = main.volumeMounts?.some(({ name }) => outlivesPod(name, set));
    const change = hasVolume
      ? 'move the directory onto a persistent volume'
      : 'recreate the StatefulSet with a volumeClaimTemplate for the directory';
    return {
      severity: database?.storage.oftenEphemeral && !hasVolume ? 'risk' : 'warning',
      says,
      caveat: loss.caveat,
      ways: [editSet(target, `back up any running database first, then ${change}`)],
    };
  },
});

export const dataBesideMount = check({
  id: 'data-beside-mount',
  severity: 'warning',
  summary: 'A persistent volume is mounted near the data directory but does not hold it',
  rule: {
    text: 'A mount holds only the paths below it. Where an image declares a VOLUME below a mount, containerd and Docker cover that path with a volume that is deleted with the pod. PostgreSQL 18 moved both the VOLUME and PGDATA.',
    source: 'Dockerfile VOLUME; hub.docker.com/_/postgres, PGDATA',
  },
  overriddenBy: ['admission'],
  predictsLoss: true,
  find(target) {
    const loss = dataLossOf(target.set, target.world);
    if (loss?.misplaced === undefined) return null;
    const { name: volume, mountPath } = loss.misplaced;
    const params = { ...directoryParams(target, loss), volume, mountPath };
    const right = loss.imageVolume ?? loss.path;
    return {
      says:
        loss.storage === 'image-volume'
          ? reason(
              'ImageVolumeHidesMount',
              { ...params, imageVolume: loss.imageVolume },
              (p) =>
                `${directoryText(p)} is on the image's VOLUME ${p.imageVolume}, not on volume "${p.volume}" at ${p.mountPath}; ${LOST}`,
            )
          : reason(
              'MountMissesDataDirectory',
              params,
              (p) => `${directoryText(p)} is outside volume "${p.volume}", which is mounted at ${p.mountPath}; ${LOST}`,
            ),
      caveat: loss.caveat,
      ways: [editSet(target, `back up any running database first, then mount the volume at ${right}`)],
    };
  },
});

export const dataOnMountPoint = check({
  id: 'data-on-mount-point',
  severity: 'risk',
  summary: 'The data directory is the root of a volume, where lost+found prevents the first start',
  rule: {
    text: "A new ext4 volume has lost+found at its root. PostgreSQL's initdb and Kafka reject a data directory that contains it.",
    source: 'hub.docker.com/_/postgres, PGDATA',
  },
  find(target) {
    const { database, main, set, world } = target;
    if (!database?.storage.rejectsLostAndFound) return null;
    const claims = new Set((set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata.name));
    for (const { holds, path, caveat } of directoriesOf(database, main, set, world)) {
      if (holds !== 'data' || path === undefined) continue;
      const mount = main.volumeMounts?.find(
        ({ name, mountPath, subPath, subPathExpr }) =>
          isSamePath(mountPath, path) && !subPath && !subPathExpr && claims.has(name),
      );
      if (mount === undefined) continue;
      const volumeMounts = [{ mountPath: mount.mountPath, subPath: 'data' }];
      return {
        says: reason(
          'DataAtVolumeRoot',
          { path, volume: mount.name },
          (p) =>
            `data directory ${p.path} is the root of volume "${p.volume}"; the first start fails on a file system with lost+found`,
        ),
        caveat,
        ways: [
          patchContainer(
            target,
            main,
            'for a new StatefulSet, mount a subdirectory of the volume',
            { volumeMounts },
            risk('members that already have data at the root would start empty'),
          ),
        ],
      };
    }
    return null;
  },
});

export const sharedClaim = check({
  id: 'shared-claim',
  severity: 'warning',
  summary: 'All replicas write to the same PersistentVolumeClaim',
  rule: {
    text: 'A claim that the pod template names is shared by all replicas. Only a volumeClaimTemplate creates one per replica.',
    source: 'spec.template.spec.volumes[].persistentVolumeClaim',
  },
  find(target) {
    const { set, spec, world, replicas, database, main } = target;
    if (replicas < 2 || database === null) return null;
    // Ignore a pod volume that has the name of a volumeClaimTemplate, because each pod's own claim replaces it.
    const templates = new Set((set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata.name));
    const written = dataMountsOf(set, world).filter(
      ({ name, readOnly, subPathExpr }) => !templates.has(name) && !readOnly && !subPathExpr,
    );
    const claims = (spec.volumes ?? []).flatMap(({ name, persistentVolumeClaim: claim }) =>
      claim !== undefined && !claim.readOnly && written.some((mount) => mount.name === name) ? claim.claimName : [],
    );
    const directories = directoriesOf(database, main, set, world);
    // Report nothing if a data path contains a variable, such as the pod's name. Each replica may then have its own
    // directory on the shared claim.
    if (claims.length === 0 || directories.some(({ path }) => path?.includes('$'))) return null;
    return {
      says: reason(
        'ClaimShared',
        { replicas, claims },
        (p) => `all ${p.replicas} replicas write their data to the same claim, ${listed(p.claims)}`,
      ),
      caveat: directories[0]?.caveat,
      ways: [editSet(target, 'use a volumeClaimTemplate instead')],
    };
  },
});

export const hostPathData = check({
  id: 'host-path-data',
  severity: 'risk',
  summary: 'The data is on a hostPath volume',
  rule: {
    text: 'A hostPath volume is a directory of one node. A pod that moves to another node finds different data, or none.',
    source: 'spec.template.spec.volumes[].hostPath',
  },
  find(target) {
    const mounts = dataMountsOf(target.set, target.world);
    const volume = target.spec.volumes?.find(
      ({ name, hostPath }) => hostPath && mounts.some((mount) => mount.name === name),
    );
    if (volume === undefined) return null;
    return {
      says: reason(
        'DataOnHostPath',
        { path: volume.hostPath?.path },
        (p) => `the data is in hostPath ${p.path}; it does not follow a pod to another node`,
      ),
      ways: [editSet(target, 'use a volumeClaimTemplate, with a StorageClass of local volumes if you need node disks')],
    };
  },
});

export const claimUnmounted = check({
  id: 'claim-unmounted',
  severity: 'risk',
  summary: 'No container mounts a volumeClaimTemplate',
  rule: CLAIM_TEMPLATES,
  overriddenBy: ['admission'],
  find(target) {
    const used = new Set(
      allContainers(target).flatMap(({ volumeMounts = [], volumeDevices = [] }) =>
        [...volumeMounts, ...volumeDevices].map(({ name }) => name),
      ),
    );
    const templates = (target.set.spec.volumeClaimTemplates ?? [])
      .map(({ metadata }) => metadata.name ?? '')
      .filter((name) => !used.has(name));
    if (templates.length === 0) return null;
    return {
      says: reason(
        'ClaimNotMounted',
        { templates },
        (p) =>
          `no container mounts volumeClaimTemplate ${listed(p.templates.map((name) => `"${name}"`))}, so nothing is stored on it`,
      ),
      ways: [editSet(target, 'mount it at the data directory')],
    };
  },
});

export const claimsGoWithSet = check({
  id: 'claims-go-with-set',
  severity: 'risk',
  summary: 'Deleting or scaling down the StatefulSet deletes its claims',
  rule: {
    text: 'With the policy Delete, claims are deleted with the StatefulSet (whenDeleted) or when their replica is scaled away (whenScaled).',
    source: 'spec.persistentVolumeClaimRetentionPolicy, KEP-1847',
  },
  find(target) {
    const policy = target.set.spec.persistentVolumeClaimRetentionPolicy;
    const fields = (['whenDeleted', 'whenScaled'] as const).filter((field) => policy?.[field] === 'Delete');
    if (target.database === null || fields.length === 0) return null;
    const retain = Object.fromEntries(fields.map((field) => [field, 'Retain']));
    return {
      says: reason('ClaimsDeletedWithSet', { fields }, (p) => {
        const actions = p.fields.map((field) => (field === 'whenDeleted' ? 'deleting' : 'scaling down'));
        return `${actions.join(' or ')} the StatefulSet also deletes its claims`;
      }),
      ways: [patchSet(target, 'retain the claims', { spec: { persistentVolumeClaimRetentionPolicy: retain } })],
    };
  },
});
