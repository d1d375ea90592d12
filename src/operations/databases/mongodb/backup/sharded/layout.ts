// Decides which StatefulSets form a sharded cluster, and whether they can be backed up or restored.
import { OperationError } from '../../../../base/context.ts';
import { listed } from '../../../../base/text.ts';
import type { Answer } from '../../answer.ts';
import { replicaSetOf, whyUnacknowledged } from '../../replica-set.ts';

/** What a router reports. Each address has the form `REPLICA-SET/HOST:PORT,HOST:PORT`. */
export interface Topology {
  readonly id: string;
  readonly config: string;
  readonly shards: readonly { readonly name: string; readonly address: string }[];
}

/** A replica set of the cluster. */
export interface Part {
  readonly statefulSet: string;
  readonly replicaSet: string;
  /** The shard's name, or null for the config servers. */
  readonly shard: string | null;
}

interface RunningPart extends Part {
  readonly hosts: readonly string[];
}

export interface Index {
  readonly clusterId: string;
  readonly compatibility: string;
  /** Whether the routers accepted the profile's login. */
  readonly logsIn: boolean;
  /**
   * The cluster's replica sets. `needsUser` is true if Perdure's login also existed as a shard-local user. A restore
   * then recreates that user on the shard.
   */
  readonly parts: readonly (Part & { readonly needsUser: boolean })[];
  /** The names of the routers' StatefulSets. */
  readonly routers: readonly string[];
  /** The collections that have a TTL. */
  readonly expiring?: readonly string[];
}

export const DUMP_FILE = 'cluster.dump';

export const podOf = (host: string): string => host.replace(/[.:].*/, '');
export const setOf = (podOrHost: string): string => podOf(podOrHost).replace(/-\d+$/, '');
export const refusal = (why: string): Error => new OperationError(`cannot back up this sharded cluster: ${why}`);

export const partsOf = ({ config, shards }: Topology): readonly RunningPart[] =>
  [{ name: null, address: config }, ...shards].map(({ name, address }) => {
    const [replicaSet = '', hosts = ''] = address.split('/');
    return { shard: name, replicaSet, hosts: hosts.split(','), statefulSet: setOf(hosts) };
  });

/**
 * Finds a replica set's primary, and returns the state that it reported.
 * @throws OperationError if the replica set cannot serve a snapshot, or if a restore could not recreate it
 */
export function primaryOf({ shard, statefulSet, replicaSet, hosts }: RunningPart, all: readonly Answer[]): Answer {
  if (shard === 'config') throw refusal('its config servers are also a shard, which a restore cannot set up');
  const subject = shard === null ? `config replica set ${replicaSet}` : `shard ${shard}`;
  const own = all.filter(({ pod }) => pod !== undefined && setOf(pod) === statefulSet);
  const elsewhere = refusal(
    `${subject} is at ${listed(hosts)}, where no StatefulSet of this namespace has a running pod`,
  );
  if (own.length === 0) throw elsewhere;
  const members = own.filter(({ setName }) => setName === replicaSet);
  const stranger = members
    .flatMap(({ config }) => config?.members ?? [])
    .find(({ host, arbiterOnly }) => arbiterOnly || setOf(host) !== statefulSet);
  if (stranger !== undefined)
    throw refusal(
      `${subject} has the member ${stranger.host}, and a restore can set up only data members in sts/${statefulSet}`,
    );
  const set = replicaSetOf(members, [], 0);
  if ('reason' in set)
    throw refusal(
      `${subject}: ${set.message} (${own.map(({ pod, error, state }) => `${pod}: ${error ?? state}`).join('; ')})`,
    );
  if (!hosts.includes(set.primary.host)) throw elsewhere;
  const primary = members.find(({ host }) => host === set.primary.host)!;
  // A snapshot read waits until a majority of the members has reached the snapshot's time. An idle replica set gets
  // there only by committing a new write. So the read could hang if the primary is locked, or if its writes do not
  // reach a majority.
  if (primary.lock === 'db.fsyncLock()')
    throw refusal(`${subject} cannot serve a snapshot, because db.fsyncLock() has locked ${primary.pod}`);
  if (whyUnacknowledged({ ...set, defaultW: 'majority' }) !== null)
    throw refusal(`${subject} cannot serve a snapshot, because the writes of ${primary.pod} do not reach a majority`);
  return primary;
}

export function whyUnfit({ parts, routers }: Index, members: readonly string[]): string | null {
  const sets = [...parts.map(({ statefulSet }) => statefulSet), ...routers];
  const absent = sets.filter((name) => !members.some((pod) => setOf(pod) === name));
  return absent.length === 0
    ? null
    : `a sharded cluster is restored as a whole, and this restore lacks ${listed(absent)}`;
}

/**
 * Whether `address` refers to one of the hosts in `own`, which have the form `POD.SERVICE.NAMESPACE.svc`. The address
 * may be shorter, such as `POD.SERVICE`, or may include the cluster domain.
 */
export function isAmong(address: string, own: readonly string[]): boolean {
  const host = `${address.replace(/:\d+$/, '')}.`;
  return own.some((each) => host.startsWith(`${each}.`) || `${each}.`.startsWith(host));
}
