// A volume set is a version of a workload's data that is not in service, such as the data that a restore replaced. Its
// volumes are kept under renamed claims (see `parkedName`). store.ts keeps its record in a ConfigMap.

import type { KubeObject } from '../../../schema/object.ts';
import type { Connection } from '../../base/data-policy.ts';
import type { KnownData } from '../../base/member-facts.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../base/observed.ts';
import { nameOf } from '../../workload/objects.ts';

/** The label on a volume set's record and claims. Its value is the set's `id`. */
export const VOLUME_SET_LABEL = 'perdure.dev/volume-set';

export interface Binding {
  readonly claim: PersistentVolumeClaim;
  /** If absent, the claim starts empty. */
  readonly volume?: { readonly name: string; readonly reclaimPolicy: string } | undefined;
}

/** One workload of a database, and the name of its volume with the data. */
export interface Part {
  readonly workload: StatefulSet;
  readonly volume: string;
}

/** What changes besides the volumes if a set is on the other side of a migration. Each list begins with the primary. */
export interface Migration {
  /** The workloads that run on this set. Empty if it stands for an external server. */
  readonly own: readonly Part[];
  /** The workloads that leave service when this set enters it. Empty if an external server has the data. */
  readonly replaces: readonly Part[];
  /** The Service of an external server, which is one that something else manages, and that server's profile. */
  readonly external?: { readonly service: string; readonly profile: string } | undefined;
  /** The DataPolicy's `connection` for this set's workloads. */
  readonly connection?: Connection | undefined;
  /** The copy of this set's data, as it was compared before its start. Present until a final check has judged it. */
  readonly compared?: { readonly volume: string; readonly fingerprint: string } | undefined;
}

interface SetFields {
  readonly namespace: string;
  /**
   * An ID such as `x7k2m-old`, which is appended to the claims' names. The ID ends in a letter, so that no StatefulSet
   * mistakes the suffix for an ordinal.
   */
  readonly id: string;
  readonly createdAt: string;
  readonly reason: string;
  readonly workload: StatefulSet;
  /** The claims here have the names that they use when in service. */
  readonly bindings: readonly Binding[];
  /** Only a record from before there were ledgers has it. See evidence.ts. */
  readonly evidence?: {
    /** The leaders' data when the workload was first healthy on other volumes. */
    readonly successor: readonly KnownData[];
    /** The losses that were on record when the volumes left service. */
    readonly losses: readonly KnownData[];
  };
}

/**
 * - `staged`: no workload has run on these volumes, so they hold no writes from the user.
 * - `swapping`: they were in service when the swap for the set `incomingId` began, and that swap is unfinished.
 * - `kept`: they may have served.
 */
export type WholePhase =
  | { readonly phase: 'staged' }
  | { readonly phase: 'swapping'; readonly incomingId: string }
  | { readonly phase: 'kept' };

/** What a set has if all members of its workload stop for its swap. */
export interface WholeFields extends SetFields {
  /** The UID of the workload that ran on these volumes. Undefined if none existed. */
  readonly workloadUid: string | undefined;
  /**
   * The names of the volumeClaimTemplates that hold a replicated database. When this volume set is put into service,
   * all existing claims from these templates are taken out of service, even those that `bindings` does not list.
   */
  readonly templates: readonly string[];
  /** The ConfigMaps, Secrets and Services that are overwritten when this volume set is replaced. */
  readonly objects: readonly KubeObject[];
  /** The objects in which the members had recorded their leader when they stopped. */
  readonly leaderRecords: readonly KubeObject[];
}

/** The backups that a restore has taken of the data that it replaces. */
export interface Backups {
  /** The address of one from before the stop. It has data that the volumes may lack, such as what was only in memory. */
  readonly memoryCopy: string | undefined;
  /** The address of the backup of these volumes, on which their proof rests. */
  readonly safetyCopy: string | undefined;
  /** Defined if a Redis replica was behind. It names the master, and the address of a backup of the master's data. */
  readonly staleReplicas: { readonly leader: string; readonly backup: string } | undefined;
}

export const NO_BACKUPS: Backups = { memoryCopy: undefined, safetyCopy: undefined, staleReplicas: undefined };

export type WorkloadSet = WholeFields & WholePhase & Backups & { readonly kind: 'workload' };

/** Empty volumes for a StatefulSet of replicas. `primary` is the name of their primary's StatefulSet. */
export type ReplicasSet = WholeFields & WholePhase & { readonly kind: 'replicas'; readonly primary: string };

export type MigrationSet = WholeFields & WholePhase & { readonly kind: 'migration'; readonly migration: Migration };

export type WholeSet = WorkloadSet | ReplicasSet | MigrationSet;

/**
 * - `kept`: the member may have run on its new volumes.
 * - `unstarted`: the change failed before its new pod, which has the UID `podUid`, had become Ready.
 * - `outdated`: it has been healthy on other volumes.
 */
type MemberPhase =
  | { readonly phase: 'kept' }
  | { readonly phase: 'unstarted'; readonly podUid: string }
  | { readonly phase: 'outdated' };

/** The volumes of one member. The others kept running during the swap. */
export type MemberSet = SetFields &
  MemberPhase & {
    readonly kind: 'member';
    readonly member: string;
    /** Whether the member got a copy of these volumes, or others that a rebuild fills from its leader. */
    readonly replacement: 'copy' | 'rebuild';
    /** The identity and position that the member had on these volumes, if it led. */
    readonly held: readonly KnownData[];
  };

/** Volumes that no workload fits: claims got them during a migration, or their member has left its database. */
type ReadableSet = SetFields & { readonly kind: 'readable'; readonly phase: 'kept' };

export type VolumeSet = WholeSet | MemberSet | ReadableSet;

export interface Swap<Set extends VolumeSet = WholeSet> {
  readonly outgoing: Set;
  readonly incoming: Set;
}

export const isWhole = (set: VolumeSet): set is WholeSet => set.kind !== 'member' && set.kind !== 'readable';

export const migrationIn = (set: VolumeSet): Migration | undefined =>
  set.kind === 'migration' ? set.migration : undefined;

/** The workloads of another layout that leave service when this set enters it, the primary first. */
export const replacedParts = (set: VolumeSet): readonly Part[] => migrationIn(set)?.replaces ?? [];

/** The only workloads whose claims this set can return with. Undefined if it can return with any. */
export const ownParts = (set: VolumeSet): readonly Part[] | undefined => migrationIn(set)?.own;

/** The workload that has the database while this set is out of service. */
export const replacedIn = (set: VolumeSet): StatefulSet => replacedParts(set)[0]?.workload ?? set.workload;

type Named = { readonly id: string; readonly workload: Pick<KubeObject, 'metadata'> };

/** The name by which users refer to a volume set. */
export const setName = ({ workload, id }: Named): string => `${nameOf(workload)}-${id}`;
export const recordName = (set: Named): string => `perdure-volumes-${setName(set)}`;
/** The name of a claim while its set is not in service. */
export const parkedName = (claim: string, id: string): string => `${claim}-${id}`;

/** The inverse of `setName`, for a set whose record may be gone. */
export const workloadNamedIn = (name: string): string => name.replace(/-\w+-(old|new|\d+-stray)$/, '');

export const volumesCommand = (verb: 'use' | 'release', name: string, namespace: string): string =>
  `perdure volumes ${verb} ${name} -n ${namespace}`;
export const commandFor = (verb: 'use' | 'release', set: VolumeSet): string =>
  volumesCommand(verb, setName(set), set.namespace);

/** The names of a volume set's PersistentVolumes. */
export const volumeNames = ({ bindings }: Pick<VolumeSet, 'bindings'>): readonly string[] =>
  bindings.flatMap(({ volume }) => volume?.name ?? []);

/** The unfinished swaps among the sets of one namespace. */
export function swapsAmong(sets: readonly VolumeSet[]): readonly Swap[] {
  const whole = sets.filter(isWhole);
  return whole.flatMap((outgoing) => {
    const incoming = whole.find(({ id }) => outgoing.phase === 'swapping' && id === outgoing.incomingId);
    return incoming === undefined ? [] : { outgoing, incoming };
  });
}

export const unfinishedSwap = (sets: readonly VolumeSet[], workload: string): Swap | undefined =>
  swapsAmong(sets.filter((each) => [each.workload, replacedIn(each)].map(nameOf).includes(workload)))[0];

/** The two sets of a swap, or none if there is no swap. */
export const sidesOf = (swap: Swap | undefined): readonly WholeSet[] => (swap ? [swap.outgoing, swap.incoming] : []);
