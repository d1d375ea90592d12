import { quantityValue } from '../../../base/quantity.ts';
import { OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { isDeployment } from '../../workload/workload.ts';
import type { Backup, SavedVolume } from '../format.ts';
import type { Mode } from './mode.ts';
import { type Sizes, sizeFor } from './reshape.ts';

/** A saved volume, and the claim that it goes to. */
export interface PlacedVolume {
  readonly saved: SavedVolume;
  readonly claim: string;
}

export interface ChosenVolumes {
  /** The StatefulSet, scaled to the members that the restore starts. */
  readonly set: StatefulSet;
  readonly volumes: readonly PlacedVolume[];
}

interface Wanted {
  readonly member?: string | undefined;
  readonly mode: Mode;
  readonly sizes: Sizes;
}

/**
 * Returns a member's ordinal. The member is given by name (`db-1`) or by ordinal (`1`).
 * @throws OperationError if the backup has no such member
 */
export function ordinalIn({ spec, status }: Backup, member: string): number {
  const saved = [...new Set((status.volumes ?? []).flatMap(({ ordinal }) => ordinal ?? []))];
  const found = saved.find((ordinal) => [`${ordinal}`, `${spec.statefulSet}-${ordinal}`].includes(member));
  if (found !== undefined) return found;
  const has =
    saved.length === 0
      ? 'no member has claims in it'
      : `it has ${listed(
          saved.map((each) => `${spec.statefulSet}-${each}`),
          10,
        )}`;
  throw new OperationError(`the backup has no member ${member}: ${has}`);
}

function withMembers(set: StatefulSet, replicas: number, start = set.spec.ordinals?.start): StatefulSet {
  return { ...set, spec: { ...set.spec, replicas, ...(start !== undefined && { ordinals: { start } }) } };
}

/**
 * Returns the StatefulSet for a restore test. If the source was scaled to zero, the replica count is raised to include
 * the members that have saved volumes.
 */
function tested(set: StatefulSet, volumes: readonly SavedVolume[]): StatefulSet {
  if (set.spec.replicas !== 0) return set;
  const start = set.spec.ordinals?.start ?? 0;
  let replicas = 1;
  while (volumes.some(({ ordinal }) => ordinal === start + replicas)) replicas++;
  return withMembers(set, replicas);
}

/**
 * Selects the saved volumes to restore, and the claim for each. `names` maps `KIND/NAME` to the new name of each
 * renamed object. @throws OperationError
 */
export function chooseVolumes(
  whole: StatefulSet,
  backup: Backup,
  names: ReadonlyMap<string, string>,
  { member, mode, sizes }: Wanted,
): ChosenVolumes {
  let volumes = backup.status.volumes ?? [];
  const { servesClients, replacesWorkload } = mode;
  let set = !servesClients && backup.spec.method !== undefined ? tested(whole, volumes) : whole;
  if (member !== undefined && backup.status.files !== undefined)
    throw new OperationError('the backup of a cluster is restored to all of its members. Omit --member');
  if (member !== undefined && backup.spec.method === undefined) {
    const start = whole.spec.ordinals?.start ?? 0;
    if (
      replacesWorkload ||
      isDeployment(whole) ||
      ![`${start}`, `${backup.spec.statefulSet}-${start}`].includes(member)
    )
      throw new OperationError(
        `a database's own backup has the data of its leader, and is restored as member ${backup.spec.statefulSet}-${start}. Use that with --member, and not in place`,
      );
    volumes = volumes.filter(({ ordinal = start }) => ordinal === start);
    set = withMembers(whole, 1);
  } else if (member !== undefined) {
    const wanted = ordinalIn(backup, member);
    // In an in-place restore, the claims that all members share stay as they are.
    volumes = volumes.filter(({ ordinal }) => ordinal === wanted || (ordinal === undefined && !replacesWorkload));
    if (!replacesWorkload) set = withMembers(whole, 1, wanted);
  }
  for (const { claim, volume, archive } of volumes) {
    const size = sizeFor(sizes, volume);
    if (size !== undefined && archive !== undefined && archive.source.bytes > quantityValue(size))
      throw new OperationError(
        `--size ${size} is too small for claim ${claim}, whose archive has ${archive.source.bytes} bytes`,
      );
  }
  const claimOf = ({ claim, volume, ordinal }: SavedVolume): string =>
    ordinal === undefined
      ? (names.get(`PersistentVolumeClaim/${claim}`) ?? claim)
      : `${volume}-${set.metadata.name}-${ordinal}`;
  return { set, volumes: volumes.map((saved) => ({ saved, claim: claimOf(saved) })) };
}
