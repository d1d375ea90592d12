import type { KubeObject } from '../../../schema/object.ts';
import type { StatefulSet } from '../../base/observed.ts';
import type { Omission } from '../../workload/survey.ts';

/**
 * Matches MongoDB's role in a sharded cluster, given as an option, in a configuration file, or as the value of
 * Bitnami's MONGODB_SHARDING_MODE.
 */
const CLUSTER_ROLE = /(--|clusterRole\W+|"value":")(shardsvr|configsvr)\b/;

/**
 * If the StatefulSet is a shard or config server of a sharded MongoDB, reports that a backup of its claims omits the
 * rest of the cluster. Returns an empty list for any other workload.
 */
export function otherShards(set: StatefulSet, manifests: readonly KubeObject[]): readonly Omission[] {
  const settings = [set.spec.template, ...manifests.filter(({ kind }) => kind === 'ConfigMap')];
  if (!CLUSTER_ROLE.test(JSON.stringify(settings))) return [];
  const reason = 'copies of its parts are consistent with each other only if all were stopped';
  return [{ name: 'the rest of the sharded cluster', reason }];
}
