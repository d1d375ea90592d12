import type { PersistentVolumeClaim, StatefulSet } from '../../base/observed.ts';
import type { BackupMethod } from '../../databases/backup-method.ts';
import { restoreMethodOf } from '../../databases/backup-methods.ts';
import { containerFor, type DataProfile } from '../../members/index.ts';
import { largest } from '../../workload/claims.ts';
import { kindOf, volumesOf } from '../../workload/volumes.ts';
import { firstMember, isDeployment } from '../../workload/workload.ts';
import type { ClaimMetadata } from '../claim-metadata.ts';
import { type Backup, sourceBytesOf } from '../format.ts';
import type { PlacedVolume } from './choose-volumes.ts';
import type { Mode } from './mode.ts';

/** The volumes of a restore. */
export interface Storage {
  /**
   * The claims that must be new: the first member's claims from the volumeClaimTemplates, and any claim in the pod
   * template that gets restored data. `checkPlace` refuses the restore if one already exists.
   */
  readonly newClaims: readonly PersistentVolumeClaim[];
  /** Other claims that the pod template names. They are created empty unless they exist. */
  readonly otherClaims: readonly PersistentVolumeClaim[];
  /**
   * Claims of the other members that need a size or metadata from the backup. The StatefulSet controller would use only
   * the volumeClaimTemplate, so finish.ts creates these claims before it scales up.
   */
  readonly laterClaims: readonly PersistentVolumeClaim[];
  /** Names of the volumes that start empty, and that the loader may write to. */
  readonly writable: readonly string[];
  /** The paths that the loader writes to, if the backup records them. */
  readonly dataPaths: readonly string[];
  /**
   * True if the data is loaded in the first member's pod instead of in a separate loader pod. This is needed for a
   * Deployment, and for data on a volume that is deleted with its pod, such as an emptyDir.
   */
  readonly loadsInMember: boolean;
  /** The member that is being loaded, if it is not the first member. */
  readonly laterMember?: string;
  /** The claims whose manifests are not in the backup, so that their size and access mode had to be guessed. */
  readonly guessed: readonly string[];
  /** The minimum claim size, keyed by volumeClaimTemplate. */
  readonly claimSizes: Readonly<Record<string, string>>;
  readonly claimMetadata: ClaimMetadata;
}

const GIB = 2 ** 30;
const startOf = ({ spec }: StatefulSet): number => spec.ordinals?.start ?? 0;

const claimOf = (metadata: object, spec: object | undefined): PersistentVolumeClaim =>
  ({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec }) as PersistentVolumeClaim;

/**
 * Builds a member's claims as the StatefulSet controller would. The backup's claim sizes and metadata are then applied.
 */
function claimsOf(set: StatefulSet, ordinal: number, sizes: Readonly<Record<string, string>>, recorded: ClaimMetadata) {
  return (set.spec.volumeClaimTemplates ?? []).map(({ metadata, spec }) => {
    const asked = spec?.resources?.requests?.storage;
    const storage = largest([asked, sizes[metadata?.name ?? '']]);
    const own = recorded[`${metadata?.name}/${ordinal}`];
    const claim = claimOf(
      {
        name: `${metadata?.name}-${set.metadata.name}-${ordinal}`,
        labels: { ...metadata?.labels, ...own?.labels, ...set.spec.selector?.matchLabels },
        annotations: { ...metadata?.annotations, ...own?.annotations },
      },
      { ...spec, resources: { ...spec?.resources, requests: { ...spec?.resources?.requests, storage } } },
    );
    return { claim, differs: storage !== asked || own !== undefined };
  });
}

export const memberClaims = (
  set: StatefulSet,
  ordinal: number,
  sizes: Storage['claimSizes'],
  recorded: ClaimMetadata = {},
): readonly PersistentVolumeClaim[] => claimsOf(set, ordinal, sizes, recorded).map(({ claim }) => claim);

interface Loading {
  readonly set: StatefulSet;
  readonly commands: BackupMethod | undefined;
  readonly mode: Mode;
}

/** The names of the members that a restore loads data into. The others copy their data from the first. */
export function loadedMembers({ set, commands, mode }: Loading): readonly string[] {
  const needsAll = commands?.needsAllMembers(mode.purpose);
  const length = needsAll ? Math.max(1, set.spec.replicas ?? 1) : 1;
  return Array.from({ length }, (_, index) => `${set.metadata.name}-${startOf(set) + index}`);
}

/**
 * Returns copies of the StatefulSet and its storage, with the start ordinal raised by `index`. Code that loads the
 * first member then loads the member at `index` instead.
 */
export function startingAt(index: number, set: StatefulSet, storage: Storage) {
  const start = startOf(set) + index;
  const newClaims = memberClaims(set, start, storage.claimSizes, storage.claimMetadata);
  return {
    set: { ...set, spec: { ...set.spec, ordinals: { start } } },
    storage: { ...storage, newClaims, otherClaims: [], laterMember: `${set.metadata.name}-${start}` },
  };
}

interface Described {
  readonly set: StatefulSet;
  readonly profile: DataProfile | undefined;
  readonly backup: Backup;
  readonly volumes: readonly PlacedVolume[];
  readonly claimSizes: Storage['claimSizes'];
  readonly claimMetadata?: ClaimMetadata;
  /** The claims among the backup's manifests. */
  readonly saved: readonly PersistentVolumeClaim[];
  readonly storageClass: string | undefined;
}

/**
 * The volumes that hold the data. If the backup does not record them, they are guessed from the database's writable
 * mounts. The order of preference is volumeClaimTemplates, named claims, ephemeral volumes.
 */
function dataVolumes({ set, profile, backup: { spec, status }, volumes }: Described): readonly string[] {
  if (spec.method !== undefined) return volumes.map(({ saved }) => saved.volume);
  const located = status.inventory?.locations?.map(({ volume }) => volume);
  if (located !== undefined) return located;
  const mounts = (containerFor(set, profile)?.volumeMounts ?? []).filter(({ readOnly }) => !readOnly);
  const mounted = volumesOf(set, '').filter(({ name }) => mounts.some((mount) => mount.name === name));
  const byKind = ['template', 'claim', 'scratch'].map((kind) => mounted.filter((each) => kindOf(set, each) === kind));
  return (byKind.find((volumes) => volumes.length > 0) ?? []).map(({ name }) => name);
}

export function storageOf(described: Described): Storage {
  const { set, backup, saved, claimSizes: sizes, claimMetadata = {}, storageClass: storageClassName } = described;
  const data = dataVolumes(described);
  const volumes = volumesOf(set, firstMember(set));
  const named = (holdsData: boolean): readonly string[] =>
    volumes
      .filter((each) => kindOf(set, each) === 'claim' && data.includes(each.name) === holdsData)
      .map((each) => each.persistentVolumeClaim?.claimName ?? '');
  const dataClaims = [...new Set(named(true))];
  const otherClaims = [...new Set(named(false))].filter((name) => !dataClaims.includes(name));
  const find = (name: string): PersistentVolumeClaim | undefined =>
    saved.find(({ metadata }) => metadata.name === name);
  const storage = `${Math.ceil((3 * sourceBytesOf(backup) + 1) / GIB)}Gi`;
  const manifestOf = (name: string): PersistentVolumeClaim =>
    find(name) ??
    claimOf({ name }, { accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage } } });
  const laterOrdinals = Array.from(
    { length: Math.max(0, (set.spec.replicas ?? 1) - 1) },
    (_, i) => startOf(set) + i + 1,
  );
  const isScratch = (name: string): boolean =>
    volumes.some((each) => each.name === name && kindOf(set, each) === 'scratch');
  const method = restoreMethodOf(described.profile, backup);
  const writesFiles = method === undefined || method.load !== undefined;
  return {
    newClaims: [...memberClaims(set, startOf(set), sizes, claimMetadata), ...dataClaims.map(manifestOf)],
    otherClaims: otherClaims.map(manifestOf),
    laterClaims: laterOrdinals
      .flatMap((ordinal) => claimsOf(set, ordinal, sizes, claimMetadata))
      .flatMap(({ claim, differs }) => (differs ? claim : [])),
    writable: volumes
      .filter((each) => {
        const kind = kindOf(set, each);
        return kind === 'template' || kind === 'scratch' || (kind === 'claim' && data.includes(each.name));
      })
      .map(({ name }) => name),
    dataPaths: backup.status.inventory?.locations?.map(({ path }) => path) ?? [],
    loadsInMember: (writesFiles && data.some(isScratch)) || isDeployment(set),
    claimSizes: sizes,
    claimMetadata,
    guessed: [...dataClaims, ...otherClaims].filter((name) => find(name) === undefined),
  };
}
