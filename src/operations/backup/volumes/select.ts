import type { KubeObject } from '../../../schema/object.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { claimsFor } from '../../workload/claims.ts';
import { usersOf } from '../../workload/pods/claims.ts';
import type { Omission } from '../../workload/survey.ts';
import { kindOf, type Volume, volumesOf } from '../../workload/volumes.ts';
import type { SavedVolume } from '../format.ts';

/** Velero's annotation on a pod: the names of volumes that are not backed up. */
const EXCLUDES = 'backup.velero.io/backup-volumes-excludes';

export interface Selected extends Pick<SavedVolume, 'volume' | 'ordinal' | 'mounts'> {
  readonly claim: KubeObject;
}

/** Claims that are copied together, after one pod's pre-backup hook and before its post-backup hook. */
export interface Group {
  /** The member's name. For claims that no member is using, this is the workload's name. */
  readonly name: string;
  readonly volumes: readonly Selected[];
}

interface Selection {
  readonly groups: readonly Group[];
  /** The volumes that are not copied. Each entry's `name` is a volume name. */
  readonly omitted: readonly Omission[];
}

interface Found {
  readonly set: StatefulSet;
  readonly claims: readonly KubeObject[];
  readonly pods: readonly Pod[];
  /** Whether the backup already includes this volume's data by other means, so that its claims need not be copied. */
  isCovered(volume: Volume): boolean;
}

function mountsOf({ spec }: StatefulSet, volume: string): SavedVolume['mounts'] {
  const { containers, initContainers = [] } = spec.template.spec;
  const mounts = [...containers, ...initContainers].flatMap(({ volumeMounts = [] }) => volumeMounts);
  const found = mounts
    .filter(({ name, subPathExpr }) => name === volume && !subPathExpr)
    .map(({ mountPath, subPath }) => ({ path: mountPath, ...(subPath && { subPath }) }));
  return [...new Map(found.map((each) => [each.path, each])).values()];
}

export const ordinalOf = ({ metadata }: KubeObject): number => Number(/\d+$/.exec(metadata.name ?? '')?.[0]);

function whyNotCopied({ metadata, spec, status }: KubeObject): string | null {
  if (spec.volumeMode === 'Block') return `claim ${metadata.name} is a raw block volume`;
  if (metadata.deletionTimestamp !== undefined) return `claim ${metadata.name} is being deleted`;
  return status?.phase === 'Bound' ? null : `claim ${metadata.name} is not bound to a volume`;
}

/**
 * Selects the claims of all members, including members that were scaled away, and the claims that the pod template
 * refers to by name.
 */
export function selectClaims({ set, claims, pods, isCovered }: Found): Selection {
  const excluded = (set.spec.template.metadata?.annotations?.[EXCLUDES] ?? '').split(',').map((name) => name.trim());
  const omitted: Omission[] = [];
  const selected = new Map<string | undefined, Selected>();
  for (const volume of volumesOf(set, '')) {
    const { name } = volume;
    if (volume.persistentVolumeClaim === undefined || isCovered(volume)) continue;
    if (excluded.includes(name)) {
      omitted.push({ name, reason: `it is listed in ${EXCLUDES}` });
      continue;
    }
    const own = claimsFor(set, volume, claims);
    if (own.length === 0) omitted.push({ name, reason: 'it has no claim' });
    for (const claim of own) {
      const reason = whyNotCopied(claim);
      const ordinal = kindOf(set, volume) === 'template' && { ordinal: ordinalOf(claim) };
      if (reason !== null) omitted.push({ name, reason });
      else if (!selected.has(claim.metadata.name))
        selected.set(claim.metadata.name, { claim, volume: name, mounts: mountsOf(set, name), ...ordinal });
    }
  }
  const { name: workload = '' } = set.metadata;
  const rank = ({ ordinal = Number.MAX_SAFE_INTEGER }: Selected): number => ordinal;
  const groups = new Map<string, Selected[]>();
  for (const each of [...selected.values()].sort((a, b) => rank(a) - rank(b))) {
    const users = usersOf(each.claim.metadata.name ?? '', pods).map(({ metadata }) => metadata.name ?? '');
    const name =
      each.ordinal === undefined ? (users.find((user) => groups.has(user)) ?? workload) : `${workload}-${each.ordinal}`;
    groups.set(name, [...(groups.get(name) ?? []), each]);
  }
  return { groups: [...groups].map(([name, volumes]) => ({ name, volumes })), omitted };
}

/**
 * Selects the old claims that a restore took out of service and renamed. `names` maps each claim's present name to the
 * name that the workload used. The workload's other claims are reported as omitted.
 */
export function selectKeptClaims(
  set: StatefulSet,
  all: readonly KubeObject[],
  names: ReadonlyMap<string, string>,
): Selection {
  const kept = new Map<KubeObject, KubeObject>();
  for (const claim of all) {
    const name = names.get(claim.metadata.name ?? '');
    if (name !== undefined) kept.set({ ...claim, metadata: { ...claim.metadata, name } }, claim);
  }
  const others = all.filter(({ metadata }) => ![...names.values()].includes(metadata.name ?? ''));
  const { groups, omitted } = selectClaims({
    set,
    claims: [...kept.keys(), ...others],
    pods: [],
    isCovered: () => false,
  });
  const inService = groups.flatMap(({ volumes }) => volumes).filter(({ claim }) => !kept.has(claim));
  return {
    groups: groups
      .map(({ name, volumes }) => ({
        name,
        volumes: volumes
          .filter(({ claim }) => kept.has(claim))
          .map((each) => ({ ...each, claim: kept.get(each.claim)! })),
      }))
      .filter(({ volumes }) => volumes.length > 0),
    omitted: [
      ...omitted,
      ...inService.map(({ volume, claim }) => ({
        name: volume,
        reason: `claim ${claim.metadata.name} was not replaced`,
      })),
    ],
  };
}
