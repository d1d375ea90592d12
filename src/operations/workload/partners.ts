// Finds the StatefulSets that form one cluster, such as Cassandra's racks, or Kafka's controllers and brokers.

import type { Context } from '../base/context.ts';
import { setsOf } from '../base/data-policy.ts';
import type { StatefulSet } from '../base/observed.ts';
import { readAll, unlessForbidden } from '../base/reads.ts';
import { backupMethodOf, shardingOf } from '../databases/backup-methods.ts';
import { type DataProfile, discoverPartners, PROFILES, profileFor } from '../members/index.ts';
import { readPolicyOf } from '../policy/reader.ts';
import { clusterAccess } from './cluster-access.ts';
import { nameOf } from './objects.ts';
import { isDeployment } from './workload.ts';

export const hasMembers = ({ spec }: StatefulSet): boolean => spec.replicas !== 0;

const areLinked = (one: StatefulSet, other: StatefulSet): boolean =>
  (Boolean(one.spec.serviceName) && one.spec.serviceName === other.spec.serviceName) ||
  discoverPartners(one, [other], PROFILES).length + discoverPartners(other, [one], PROFILES).length > 0;

/**
 * Picks the StatefulSets that form one database cluster with `set`. If the DataPolicy lists more than one
 * StatefulSet (`declared`), that list is used. Otherwise the partners are detected. The backup driver later checks that
 * the result is one complete cluster.
 */
export function partnersAmong(
  set: StatefulSet,
  all: readonly StatefulSet[],
  declared: readonly string[],
): readonly StatefulSet[] {
  const others = all.filter(
    (other) => nameOf(other) !== nameOf(set) && profileFor(other, PROFILES) === profileFor(set, PROFILES),
  );
  if (declared.length > 1) return others.filter((other) => declared.includes(nameOf(other)));
  const linked = new Set([set]);
  for (const known of linked)
    for (const other of others.filter(hasMembers)) if (areLinked(known, other)) linked.add(other);
  return others.filter((other) => linked.has(other));
}

/**
 * Reads the other StatefulSets of the database cluster. A StatefulSet that is scaled to zero is included only if the
 * DataPolicy lists it.
 */
export async function readPartners(
  { client }: Context,
  set: StatefulSet,
  profile: DataProfile | undefined,
): Promise<readonly StatefulSet[]> {
  if (!backupMethodOf(profile)?.spansSets || isDeployment(set)) return [];
  const { namespace = '' } = set.metadata;
  const policy = await readPolicyOf(client, namespace, nameOf(set)).catch(unlessForbidden);
  return partnersAmong(set, await readAll(client, 'StatefulSet', namespace), policy === null ? [] : setsOf(policy));
}

/** Whether the members report that they are part of a sharded cluster. Null if none of them gives an answer. */
export async function isSharded(
  context: Context,
  set: StatefulSet,
  profile: DataProfile | undefined,
): Promise<boolean | null> {
  const sharding = shardingOf(profile);
  if (profile === undefined || sharding === undefined || isDeployment(set)) return false;
  return clusterAccess(context, set, profile)
    .session()
    .then(sharding.isSharded)
    .catch(() => null);
}

/** Reads the other StatefulSets of a sharded cluster. Returns null if `set` is not a part of such a cluster. */
export async function readShardedPartners(
  context: Context,
  set: StatefulSet,
  profile: DataProfile,
): Promise<readonly StatefulSet[] | null> {
  const sharding = shardingOf(profile);
  const sharded = await isSharded(context, set, profile);
  if (sharded === null)
    context.harm(
      'lost-data',
      `no member reports whether sts/${nameOf(set)} is a shard. If it is, the backup lacks the other shards`,
    );
  if (sharding === undefined || !sharded) return null;
  const candidates = (await readAll(context.client, 'StatefulSet', set.metadata.namespace ?? '')).filter(
    (other) => nameOf(other) !== nameOf(set) && hasMembers(other) && profileFor(other, PROFILES)?.name === profile.name,
  );
  const names = await sharding.findSets(clusterAccess(context, set, profile, candidates));
  return candidates.filter((other) => names.includes(nameOf(other)));
}
