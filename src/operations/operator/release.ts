import type { Client } from '../../client/client.ts';
import { keyOf } from '../../client/meta.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { contextOf, lending, type OperationContext, OperationError, type Progress } from '../base/context.ts';
import { disarmAll } from '../failover/disarm.ts';
import { isPartitionManaged, partitionOf, releasePartition } from '../policy/partition.ts';

export interface ReleaseOptions {
  readonly client: Client;
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: Progress) => void;
  /** Also release StatefulSets in the middle of a rollout, which then continues without gates. */
  readonly evenIfRollingOut?: boolean;
}

const TO_ZERO = JSON.stringify({ spec: { updateStrategy: { rollingUpdate: { partition: 0 } } } });

export const isUpdated = ({ metadata, status }: KubeObject): boolean =>
  status?.observedGeneration === metadata.generation && (status.updatedReplicas ?? 0) === (status.replicas ?? 0);

/**
 * Hands rollouts back to Kubernetes by setting the StatefulSets' partitions to 0. Otherwise their rollouts would be
 * stuck once the operator is gone.
 *
 * A rollout in progress may have been held for a reason, so its StatefulSet is skipped unless `evenIfRollingOut` is
 * set.
 * @throws OperationError that lists the skipped StatefulSets, if there are any
 */
export async function releaseSets(options: ReleaseOptions): Promise<void> {
  const { client, signal, onProgress, evenIfRollingOut = false } = options;
  const isReleasable = (set: KubeObject): boolean => evenIfRollingOut || partitionOf(set) === 0 || isUpdated(set);
  const log = (description: string) => onProgress?.({ kind: 'step', step: 'release', description });
  const ours = (await client.list(STATEFUL_SETS)).items.filter(isPartitionManaged);
  for (const set of ours.filter(isReleasable)) {
    signal?.throwIfAborted();
    try {
      await releasePartition(client, set);
    } catch (error) {
      if (isStatus(error, 'Conflict') || isStatus(error, 'NotFound')) return releaseSets(options);
      throw error;
    }
    log(`${keyOf(set)}: set the partition to 0`);
  }
  const commands = ours
    .filter((set) => !isReleasable(set))
    .map(
      ({ metadata: { namespace, name } }) => `\n  kubectl -n ${namespace} patch statefulset ${name} -p '${TO_ZERO}'`,
    );
  if (commands.length > 0)
    throw new OperationError(
      `StatefulSets in the middle of a rollout keep their partition. To continue their rollouts without any gate:${commands.join('')}`,
    );
  log('no partition of the operator is left');
}

/** All that a removed operator leaves to do. A failure to end a database's wait does not keep the partitions. */
export async function releaseAll(given: OperationContext): Promise<void> {
  const context = lending(contextOf(given));
  await disarmAll(context).finally(() => releaseSets({ client: context.client, onProgress: context.report }));
}
