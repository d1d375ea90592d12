import type { Client } from '../client/client.ts';
import { keyOf } from '../client/meta.ts';
import { STATEFUL_SETS } from '../client/resources.ts';
import { isPartitionOurs, writePartition } from '../operations/policy/partition.ts';
import type { KubeObject } from '../schema/object.ts';
import { isStatus } from '../schema/status.ts';
import { UserError } from './output.ts';

const TO_ZERO = JSON.stringify({ spec: { updateStrategy: { rollingUpdate: { partition: 0 } } } });

const isUpdated = ({ metadata, status }: KubeObject): boolean =>
  status?.observedGeneration === metadata.generation && (status.updatedReplicas ?? 0) === (status.replicas ?? 0);

/**
 * Gives updates back to Kubernetes: without an operator nobody would lower a partition again. Throws UserError for sets in the
 * middle of an update, which stay as they are: it may have been held for a reason.
 */
export async function releaseSets(client: Client, tell: (text: string) => void): Promise<void> {
  const ours = (await client.list(STATEFUL_SETS)).items.filter(isPartitionOurs);
  for (const set of ours.filter(isUpdated)) {
    try {
      await writePartition(client, set, 0);
    } catch (error) {
      if (isStatus(error, 'Conflict') || isStatus(error, 'NotFound')) return releaseSets(client, tell);
      throw error;
    }
    tell(`${keyOf(set)}: the partition is 0`);
  }
  const commands = ours
    .filter((set) => !isUpdated(set))
    .map(
      ({ metadata: { namespace, name } }) => `\n  kubectl -n ${namespace} patch statefulset ${name} -p '${TO_ZERO}'`,
    );
  if (commands.length > 0)
    throw new UserError(
      `sets in the middle of an update keep their partition. To let them go on, whatever their data say:${commands.join('')}`,
    );
  tell('no set has a partition of the operator');
}
