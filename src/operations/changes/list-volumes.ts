import { parseTime } from '../../base/time.ts';
import type { Target } from '../../client/client.ts';
import { controllerOf, objectKey } from '../../client/meta.ts';
import { PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS, STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { BACKUP_SCHEDULES } from '../base/backup-schedule.ts';
import { type Context, contextOf, type OperationContext } from '../base/context.ts';
import type { VolumeUsage } from '../base/evidence.ts';
import { claimNames, isDone } from '../base/facts/pod-facts.ts';
import { replicasFor } from '../base/facts/set-facts.ts';
import { isShared } from '../base/facts/volume-usage.ts';
import type { PersistentVolumeClaim, Pod } from '../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { FORMER_UIDS_ANNOTATION } from '../base/set-identity.ts';
import { listed } from '../base/text.ts';
import { POLICY_ANNOTATION } from '../custody/swap/bindings.ts';
import { setName, VOLUME_SET_LABEL } from '../custody/volume-sets/set.ts';
import { setsIn } from '../custody/volume-sets/store.ts';
import { readNodeUsage } from '../why/inspect.ts';
import { nameOf, typed } from '../workload/objects.ts';
import { templateNames } from '../workload/volumes.ts';
import { capacityOf } from './volumes/grow.ts';

const DAY_MS = 86_400_000;
const NODES_AT_ONCE = 16;

/** A claim or volume in the listing. A null field means that the value is unknown. */
export interface ListedVolume {
  readonly namespace: string;
  /** For a `Released` volume, the claim that it had. */
  readonly claim: string;
  readonly volume: string | null;
  readonly storageClass: string | null;
  readonly size: string;
  /**
   * - `Orphaned`: a scale-down removed the claim's member.
   * - `Kept`: the claim holds old data that an operation, such as a restore, has replaced.
   * - `Filling`: an operation is preparing the volume, and has not put it into service yet.
   * - `Released`: the volume's claim is gone.
   */
  readonly state:
    | 'InUse'
    | 'Unused'
    | 'Orphaned'
    | 'Kept'
    | 'Filling'
    | 'Released'
    | 'Pending'
    | 'Lost'
    | 'Terminating';
  /** What the claim belongs to, such as `sts/db`. For a `Kept` claim, this is the name to pass to `releaseVolumes`. */
  readonly owner: string | null;
  /**
   * The usage that the kubelet reports. `shared` is true if the figures describe a file system that is much larger than
   * the claim, as with hostPath and NFS.
   */
  readonly usage: (Omit<VolumeUsage, 'namespace' | 'claim'> & { readonly shared: boolean }) | null;
  /** Extrapolated from the average growth since the claim was created. */
  readonly daysUntilFull: number | null;
}

async function usageOf(
  { client, clock, warn }: Context,
  pods: readonly Pod[],
): Promise<ReadonlyMap<string, VolumeUsage>> {
  const nodes = [...new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []))];
  const usage = new Map<string, VolumeUsage>();
  const failures = new Map<string, string>();
  const work = async (): Promise<void> => {
    for (let node = nodes.pop(); node !== undefined; node = nodes.pop())
      try {
        for (const each of await readNodeUsage(client, clock, node))
          usage.set(objectKey(each.namespace, each.claim), each);
      } catch (error) {
        failures.set(node, (error as Error).message);
      }
  };
  await Promise.all(Array.from({ length: NODES_AT_ONCE }, work));
  if (failures.size > 0)
    warn('fallback', `the usage on ${listed([...failures.keys()])} is unknown: ${[...failures.values()][0]}`);
  return usage;
}

/**
 * Estimates the days until a claim is full, from its average growth since its creation. Returns null if that average
 * would be misleading: the claim is less than a day old, may not have started empty, or shares its file system.
 */
function daysUntilFull({ metadata, spec }: KubeObject, usage: ListedVolume['usage'], now: number): number | null {
  const days = (now - parseTime(metadata.creationTimestamp)) / DAY_MS;
  if (usage === null || usage.shared || days < 1 || spec.dataSource || metadata.annotations?.[FORMER_UIDS_ANNOTATION])
    return null;
  const used = usage.capacityBytes - usage.availableBytes;
  return used > 0 ? Math.floor((days * usage.availableBytes) / used) : null;
}

function stateOf(
  claim: KubeObject,
  pod: Pod | undefined,
  set: KubeObject | undefined,
  keptAs: string | undefined,
): ListedVolume['state'] {
  const { metadata, status } = claim;
  if (metadata.deletionTimestamp) return 'Terminating';
  if (status?.phase !== 'Bound') return status?.phase ?? 'Pending';
  if (metadata.labels?.[VOLUME_SET_LABEL]) return keptAs === undefined ? 'Filling' : 'Kept';
  if (pod !== undefined) return 'InUse';
  // A StatefulSet that is scaled to 0 is only stopped, so its claims are not orphaned.
  if (!set?.spec.replicas) return 'Unused';
  const needed = replicasFor(typed(set), Number(/\d+$/.exec(nameOf(claim))?.[0]));
  return needed !== null && needed <= set.spec.replicas ? 'Unused' : 'Orphaned';
}

function ownerOf(pod: Pod): string {
  const { kind, name } = controllerOf(pod) ?? { kind: 'Pod', name: pod.metadata.name };
  return `${kind === 'StatefulSet' ? 'sts' : kind.toLowerCase()}/${name}`;
}

const released = ({ metadata, spec }: KubeObject): ListedVolume => ({
  ...{
    namespace: spec.claimRef.namespace,
    claim: spec.claimRef.name,
    volume: metadata.name ?? '',
    size: spec.capacity.storage,
  },
  storageClass: spec.storageClassName ?? null,
  owner: null,
  usage: null,
  daysUntilFull: null,
  state: metadata.annotations?.[POLICY_ANNOTATION] === undefined ? 'Released' : 'Filling',
});

/** Lists every claim, and every volume that has outlived its claim, in one namespace or in all. */
export async function listVolumes(
  { namespace }: { readonly namespace?: string | undefined },
  given: OperationContext,
): Promise<{ readonly volumes: readonly ListedVolume[]; readonly warnings: readonly string[] }> {
  const context = contextOf(given);
  const { client, clock } = context;
  const list = async (resource: Target) =>
    (await client.list<KubeObject>({ ...resource, ...(namespace !== undefined && { namespace }) })).items;
  const [claims, allPods, sets, kept, volumes] = await Promise.all([
    ...([list(PERSISTENT_VOLUME_CLAIMS), list(PODS), list(STATEFUL_SETS), setsIn(context, namespace)] as const),
    client.list<KubeObject>(PERSISTENT_VOLUMES).catch(unlessForbidden),
  ]);
  if (volumes === null) context.warn('fallback', 'you may not list PersistentVolumes, so released ones are not shown');
  const pods = (allPods as unknown as readonly Pod[]).filter((pod) => !isDone(pod) && claimNames(pod).length > 0);
  const users = new Map(
    pods.flatMap((pod) => claimNames(pod).map((name) => [objectKey(pod.metadata.namespace, name), pod])),
  );
  const owners = new Map(
    sets.flatMap((set) =>
      templateNames(typed(set)).map((name) => [objectKey(set.metadata.namespace, `${name}-${nameOf(set)}-#`), set]),
    ),
  );
  const keptNames = new Map(kept.map((set) => [objectKey(set.namespace, set.id), setName(set)]));
  const schedules = (await list(BACKUP_SCHEDULES).catch(nullIfMissing).catch(unlessForbidden)) ?? [];
  const stores = new Map(
    schedules.map(({ metadata, spec }) => [
      objectKey(metadata.namespace, spec.storeClaim ?? ''),
      `backupschedule/${metadata.name}`,
    ]),
  );
  const usages = await usageOf(context, pods);
  const rows = claims.map((claim): ListedVolume => {
    const {
      metadata: { namespace: own = '', name = '', labels },
      spec,
    } = claim;
    const key = objectKey(own, name);
    const [pod, set, found] = [users.get(key), owners.get(key.replace(/\d+$/, '#')), usages.get(key)];
    const keptAs = keptNames.get(objectKey(own, labels?.[VOLUME_SET_LABEL] ?? ''));
    const usage =
      found === undefined
        ? null
        : {
            capacityBytes: found.capacityBytes,
            availableBytes: found.availableBytes,
            inodes: found.inodes,
            inodesFree: found.inodesFree,
            shared: isShared(found, claim as unknown as PersistentVolumeClaim),
          };
    return {
      namespace: own,
      claim: name,
      volume: spec.volumeName ?? null,
      storageClass: spec.storageClassName ?? null,
      size: capacityOf(claim as PersistentVolumeClaim),
      state: stateOf(claim, pod, set, keptAs),
      usage,
      owner: keptAs ?? (set && `sts/${nameOf(set)}`) ?? stores.get(key) ?? (pod && ownerOf(pod)) ?? null,
      daysUntilFull: daysUntilFull(claim, usage, clock.now()),
    };
  });
  const left = (volumes?.items ?? []).filter(
    ({ metadata, spec, status }) =>
      // Include Available volumes that an interrupted swap has left behind. Those volumes are still reserved for their
      // next claim.
      (['Released', 'Failed'].includes(status?.phase) ||
        (status?.phase === 'Available' && metadata.annotations?.[POLICY_ANNOTATION] !== undefined)) &&
      spec.claimRef &&
      (namespace ?? spec.claimRef.namespace) === spec.claimRef.namespace,
  );
  return { volumes: [...rows, ...left.map(released)], warnings: context.warnings };
}
