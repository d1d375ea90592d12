// A volume set is a version of a workload's data that is not in service, such as the data that a restore replaced. Its
// volumes are kept under renamed claims (see `parkedName`). A ConfigMap records the workload and configuration that
// used them.

import { parsedObject } from '../../../base/json.ts';
import { CONFIG_MAPS, SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { Connection } from '../../base/data-policy.ts';
import type { KnownData } from '../../base/member-facts.ts';
import type { ConfigMap, Secret } from '../../base/observed.ts';
import { nameOf } from '../../workload/objects.ts';
import { deleteOwn } from '../effects.ts';

/** The label on a volume set's record and claims. Its value is the set's `id`. */
export const VOLUME_SET_LABEL = 'perdure.dev/volume-set';
const FORMAT = 1;

export interface Binding {
  readonly claim: KubeObject;
  /** If absent, the claim starts empty. */
  readonly volume?: { readonly name: string; readonly reclaimPolicy: string } | undefined;
}

/** One workload of a database, and the name of its volume with the data. */
export interface Part {
  readonly workload: KubeObject;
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

/**
 * The record of a volume set. It is stored in a ConfigMap in users' clusters, so later releases must be able to read
 * it.
 */
export interface VolumeSet {
  readonly namespace: string;
  /**
   * An ID such as `x7k2m-old`, which is appended to the claims' names. The ID ends in a letter, so that no StatefulSet
   * mistakes the suffix for an ordinal.
   */
  readonly id: string;
  readonly createdAt: string;
  readonly reason: string;
  readonly workload: KubeObject;
  /**
   * Present if the volume set covers only one member, which this field names. The other members kept running during the
   * swap.
   */
  readonly member?: string;
  /** If these are empty volumes for a StatefulSet of replicas, the name of its primary's StatefulSet. */
  readonly primary?: string;
  /** True if `member` got empty volumes in place of these volumes. */
  readonly isRebuilt?: boolean;
  /** True if `member` has since been healthy on other volumes. */
  readonly isOutdated?: boolean;
  /** The UID of the member's pod on its new volumes, if the change failed before that pod became Ready. */
  readonly unreadyPod?: string | undefined;
  /** The identity and position that `member` had on these volumes, if it led. */
  readonly held?: readonly KnownData[] | undefined;
  /** The UID of the workload that ran on these volumes. Absent if none existed. */
  readonly workloadUid?: string | undefined;
  /** True if no workload has run on these volumes, so they hold no writes from the user. */
  readonly isUnused?: boolean;
  /** True if no workload fits these volumes: claims got them during a migration, or their member has left its database. */
  readonly isOnlyReadable?: boolean;
  /** The claims here have the names that they use when in service. */
  readonly bindings: readonly Binding[];
  /**
   * The names of the volumeClaimTemplates that hold a replicated database. When this volume set is put into service,
   * all existing claims from these templates are taken out of service, even those that `bindings` does not list.
   */
  readonly templates: readonly string[];
  /** The ConfigMaps, Secrets and Services that are overwritten when this volume set is replaced. */
  readonly objects: readonly KubeObject[];
  /** The objects in which the members had recorded their leader when they stopped. */
  readonly leaderRecords?: readonly KubeObject[];
  /**
   * The address of a backup that was taken before the database stopped. The backup has data that the volumes may lack,
   * such as data that was only in memory.
   */
  readonly memoryCopy?: string | undefined;
  /** The address of the backup of these volumes, on which their proof rests. */
  readonly safetyCopy?: string | undefined;
  /** Present if a Redis replica was behind. It names the master, and the address of a backup of the master's data. */
  readonly staleReplicas?: { readonly leader: string; readonly backup: string } | undefined;
  /** The `id` of the volume set that replaces this set. While both records exist, the swap is unfinished. */
  readonly replacedBy?: string;
  readonly migration?: Migration | undefined;
}

/** The workload that has the database while this set is out of service. */
export const replacedIn = ({ workload, migration }: VolumeSet): KubeObject =>
  migration?.replaces[0]?.workload ?? workload;

type Named = Pick<VolumeSet, 'id' | 'workload'>;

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

const isSecret = ({ kind }: KubeObject): boolean => kind === 'Secret';

/**
 * Builds the ConfigMap that records a volume set. It lists Secrets by name only. `createSet` stores their content
 * separately, in one Secret that is named after the ConfigMap.
 */
export function recordOf(set: VolumeSet): KubeObject {
  const objects = set.objects.map((each) =>
    isSecret(each) ? { apiVersion: 'v1', kind: 'Secret', metadata: { name: nameOf(each) } } : each,
  );
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: recordName(set), labels: { [VOLUME_SET_LABEL]: set.id } },
    data: { set: JSON.stringify({ format: FORMAT, ...set, objects }) },
  };
}

/** Builds the Secret that holds the content of a volume set's Secrets. Undefined if the set has none. */
export function secretOf(set: VolumeSet): KubeObject | undefined {
  const secrets = set.objects.filter(isSecret);
  if (secrets.length === 0) return undefined;
  return {
    ...recordOf(set),
    kind: 'Secret',
    data: { secrets: Buffer.from(JSON.stringify(secrets)).toString('base64') },
  };
}

export async function createSet({ client }: Context, set: VolumeSet): Promise<void> {
  const { namespace } = set;
  const secret = secretOf(set);
  if (secret !== undefined) await client.create({ ...SECRETS, namespace }, secret);
  await client.create({ ...CONFIG_MAPS, namespace }, recordOf(set));
}

/** Changes some fields of a volume set's record. The write checks the record's version. */
export async function updateSet({ client }: Context, set: VolumeSet, fields: Partial<VolumeSet>): Promise<VolumeSet> {
  const target = { ...CONFIG_MAPS, namespace: set.namespace };
  const record = await client.get<ConfigMap>(target, recordName(set));
  const { data } = recordOf({ ...setIn(record), ...fields });
  const { resourceVersion } = record.metadata;
  await client.patch(target, recordName(set), 'merge', { metadata: { resourceVersion }, data });
  return { ...set, ...fields };
}

/** Deletes a volume set's record, but not its claims. */
export async function forgetSet(context: Context, set: VolumeSet): Promise<void> {
  for (const resource of [CONFIG_MAPS, ...(set.objects.some(isSecret) ? [SECRETS] : [])])
    await deleteOwn(context, { ...resource, namespace: set.namespace }, recordName(set));
}

/** The volume set's `objects`, with the content of Secrets. */
export async function objectsOf({ client }: Context, set: VolumeSet): Promise<readonly KubeObject[]> {
  if (!set.objects.some(isSecret)) return set.objects;
  const { data } = await client.get<Secret>({ ...SECRETS, namespace: set.namespace }, recordName(set));
  const secrets = JSON.parse(Buffer.from((data as { secrets: string }).secrets, 'base64').toString());
  return [...set.objects.filter((each) => !isSecret(each)), ...secrets];
}

function setIn({ metadata, data }: ConfigMap): VolumeSet {
  const set = parsedObject<VolumeSet & { format: number }>(data?.set ?? '');
  if (set?.format !== FORMAT)
    throw new OperationError(
      `ConfigMap ${metadata.namespace}/${metadata.name} is damaged, or was written by a later version of Perdure`,
    );
  return { ...set, namespace: metadata.namespace } as VolumeSet;
}

/** Lists volume sets, oldest first, in one namespace or in all. */
export async function setsIn({ client }: Context, namespace?: string): Promise<readonly VolumeSet[]> {
  const where = { ...CONFIG_MAPS, ...(namespace !== undefined && { namespace }) };
  const { items } = await client.list<ConfigMap>(where, { labelSelector: VOLUME_SET_LABEL });
  return items.map(setIn).sort((a, b) => a.createdAt.localeCompare(b.createdAt));
}

export interface Swap {
  readonly outgoing: VolumeSet;
  readonly incoming: VolumeSet;
}

export function unfinishedSwap(sets: readonly VolumeSet[], workload: string): Swap | undefined {
  const own = sets.filter((each) => [each.workload, replacedIn(each)].map(nameOf).includes(workload));
  return own.flatMap((outgoing) =>
    own.filter(({ id }) => id === outgoing.replacedBy).map((incoming) => ({ outgoing, incoming })),
  )[0];
}

/** The two sets of a swap, or none if there is no swap. */
export const sidesOf = (swap: Swap | undefined): readonly VolumeSet[] => (swap ? [swap.outgoing, swap.incoming] : []);
