// A joint backup covers a database that spans several StatefulSets, such as a sharded MongoDB. This file merges the
// descriptions of those StatefulSets for the backup, and splits them again for a restore.
import type { KubeObject } from '../../schema/object.ts';
import { setsOf } from '../base/data-policy.ts';
import type { Backup, Inventory, Partner, SavedVolume } from './format.ts';

export interface SavedSet {
  readonly name: string;
  readonly inventory: Inventory;
  readonly volumes: readonly SavedVolume[];
}

const distinct = <T>(all: readonly T[], keyOf: (each: T) => string): readonly T[] => [
  ...new Map(all.map((each) => [keyOf(each), each])).values(),
];

export const joinManifests = (lists: readonly (readonly KubeObject[])[]): readonly KubeObject[] =>
  distinct(lists.flat(), ({ kind, metadata }) => `${kind}/${metadata.name}`);

/**
 * Merges the inventories and volumes of a cluster's StatefulSets for a joint backup. The backup is named after the
 * first StatefulSet, so the merged inventory keeps that StatefulSet's locations and claim sizes.
 */
export function joinSets(
  sets: readonly SavedSet[],
): Omit<SavedSet, 'name'> & { readonly partners?: readonly Partner[] } {
  const all = sets.map(({ inventory }) => inventory);
  const volumes = sets.flatMap((each) => each.volumes);
  if (sets.length === 1) return { inventory: all[0]!, volumes };
  return {
    volumes,
    inventory: {
      ...all[0]!,
      complete: all.every(({ complete }) => complete),
      saved: [...new Set(all.flatMap(({ saved }) => saved))],
      notSaved: distinct(
        all.flatMap(({ notSaved }) => notSaved),
        ({ name, reason }) => `${name}: ${reason}`,
      ),
      claimUids: Object.assign({}, ...all.map(({ claimUids }) => claimUids)),
    },
    partners: sets
      .slice(1)
      .map(({ name, inventory, volumes }) => ({ name, inventory, claims: volumes.map(({ claim }) => claim) })),
  };
}

interface Restorable {
  readonly backup: Backup;
  readonly manifests: readonly KubeObject[];
}

/**
 * Splits a joint backup into one backup for each StatefulSet to restore. Each StatefulSet of the database gets only its
 * own volumes, but all of the files that the backup driver saved.
 */
export function splitSets<T extends Restorable>(whole: T): readonly T[] {
  const { backup, manifests } = whole;
  const { files: _, volumes: __, partners: ___, inventory: ____, ...status } = backup.status;
  if (status.metadataStore === undefined) return splitPartners(whole);
  const { name, profile } = status.metadataStore;
  const isOwn = (object: KubeObject): boolean =>
    (object.kind === 'StatefulSet' && object.metadata.name === name) ||
    (object.kind === 'DataPolicy' && setsOf(object).includes(name));
  // The metadata store is restored like a workload whose backup has no volumes.
  const store = {
    ...whole,
    backup: { ...backup, spec: { ...backup.spec, statefulSet: name, profile, method: 'volumes' }, status },
    manifests: manifests.filter((each) => isOwn(each) || !['StatefulSet', 'DataPolicy'].includes(each.kind ?? '')),
  };
  return [...splitPartners({ ...whole, manifests: manifests.filter((each) => !isOwn(each)) }), store];
}

/** Whether `splitSets` made this description for the cluster's metadata store. */
export const isMetadataStore = ({ spec, status }: Backup): boolean =>
  status.metadataStore !== undefined && status.metadataStore.name === spec.statefulSet;

function splitPartners<T extends Restorable>(whole: T): readonly T[] {
  const { backup, manifests } = whole;
  const { spec, status } = backup;
  const { partners = [], volumes = [] } = status;
  if (partners.length === 0) return [whole];
  const withSets = (isKept: (name: string | undefined) => boolean): readonly KubeObject[] =>
    manifests.filter(({ kind, metadata }) => kind !== 'StatefulSet' || isKept(metadata.name));
  const volumesOf = (partner: Partner | undefined): readonly SavedVolume[] =>
    volumes.filter(({ claim }) => partners.find(({ claims }) => claims.includes(claim)) === partner);
  return [
    {
      ...whole,
      backup: { ...backup, status: { ...status, volumes: volumesOf(undefined) } },
      manifests: withSets((name) => !partners.some((each) => each.name === name)),
    },
    ...partners.map((partner) => ({
      ...whole,
      backup: {
        ...backup,
        spec: { ...spec, statefulSet: partner.name },
        status: { ...status, inventory: partner.inventory, volumes: volumesOf(partner) },
      },
      manifests: withSets((name) => name === partner.name),
    })),
  ];
}

/**
 * Whether `splitSets` made this description for a partner. A joint backup is named after one of the database's
 * StatefulSets, and the others are its partners. The backup driver runs in the restore of the named StatefulSet, and
 * not in the restore of a partner.
 */
export const isPartner = ({ spec, status }: Backup): boolean =>
  status.partners?.some(({ name }) => name === spec.statefulSet) === true;

/**
 * Returns the saved DataPolicy whose connection settings a restore uses. A StatefulSet without its own policy borrows
 * the first one in the backup.
 *
 * The first StatefulSet of a joint backup never borrows a policy. Its restore runs the backup driver, which must
 * connect with the same settings as during the backup. A policy borrowed from a MongoDB shard, for example, would have
 * the wrong settings.
 */
export function policyOf(backup: Backup, manifests: readonly KubeObject[]): KubeObject | undefined {
  const policies = manifests.filter(({ kind }) => kind === 'DataPolicy');
  const own = policies.find((policy) => setsOf(policy).includes(backup.spec.statefulSet));
  return backup.status.partners === undefined || isPartner(backup) ? (own ?? policies[0]) : own;
}
