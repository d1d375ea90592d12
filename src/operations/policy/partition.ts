import { isRecord } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject, ManagedFieldsEntry } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { OVERRIDE_ANNOTATION, PARTITION_ANNOTATION, POLICY_ANNOTATION } from '../base/data-policy.ts';

/** The field manager of the policy controller's writes to a StatefulSet. */
export const PARTITION_MANAGER = 'perdure-data-policy';
const PATH = ['f:spec', 'f:updateStrategy', 'f:rollingUpdate', 'f:partition'];

export const partitionOf = ({ spec }: KubeObject): number => spec?.updateStrategy?.rollingUpdate?.partition ?? 0;

/** The partition that the policy controller last wrote; undefined if it does not manage this StatefulSet. */
export function recordedPartition({ metadata }: KubeObject): number | undefined {
  const text = metadata.annotations?.[PARTITION_ANNOTATION] ?? '';
  return /^\d{1,9}$/.test(text) ? Number(text) : undefined;
}

const holdsPartition = ({ manager, fieldsV1 }: ManagedFieldsEntry): boolean =>
  manager === PARTITION_MANAGER &&
  PATH.reduce<unknown>((fields, step) => (isRecord(fields) ? fields[step] : undefined), fieldsV1) !== undefined;

/** Whether `managedFields` names the controller as an owner of the partition, so that a server-side apply of it would conflict. */
export const ownsPartitionField = ({ metadata }: KubeObject): boolean =>
  (metadata.managedFields ?? []).some(holdsPartition);

/** Whether the controller has left anything on this StatefulSet that must be removed with its policy. */
export const isPartitionManaged = (set: KubeObject): boolean =>
  recordedPartition(set) !== undefined || (partitionOf(set) > 0 && ownsPartitionField(set));

/** Sets the partition, provided that the StatefulSet has not changed since it was read. */
export const writePartition = (client: Client, set: KubeObject, partition: number, policy?: string): Promise<void> =>
  patchPartition(client, set, partition, String(partition), policy === set.metadata.name ? undefined : policy);

/**
 * Hands a StatefulSet's rollouts back to Kubernetes by resetting its partition. If another client has changed the
 * partition since the controller last wrote it, that value is kept.
 */
export function releasePartition(client: Client, set: KubeObject): Promise<void> {
  const isOurs = recordedPartition(set) === partitionOf(set) || ownsPartitionField(set);
  return patchPartition(client, set, isOurs ? 0 : partitionOf(set), null);
}

async function patchPartition(
  client: Client,
  set: KubeObject,
  partition: number,
  record: string | null,
  policy?: string,
) {
  const { namespace = '', name = '', resourceVersion } = set.metadata;
  const target = { ...STATEFUL_SETS, namespace };
  const options = { fieldManager: PARTITION_MANAGER };
  const annotations = {
    [PARTITION_ANNOTATION]: record,
    [POLICY_ANNOTATION]: policy ?? null,
    [OVERRIDE_ANNOTATION]: null,
  };
  const patch = {
    metadata: { resourceVersion, annotations },
    ...(partition !== partitionOf(set) && { spec: { updateStrategy: { rollingUpdate: { partition } } } }),
  };
  const written = await client.patch(target, name, 'merge', patch, '', options);
  // The patch can make us the field manager of the partition, and a chart that sets the partition would then get a
  // server-side apply conflict. The mutating webhook normally removes our ownership during the patch. On clusters
  // without the webhook, remove it here.
  const index = (written.metadata.managedFields ?? []).findIndex(holdsPartition);
  if (index < 0) return;
  const path = `/metadata/managedFields/${index}`;
  const disown = [
    { op: 'test', path: `${path}/manager`, value: PARTITION_MANAGER },
    { op: 'remove', path },
  ];
  await client.patch(target, name, 'json', disown, '', options).catch((error: unknown) => {
    // Invalid means that the `test` operation failed, because another write has reordered `managedFields`. That write
    // also triggers a new reconciliation, which tries the removal again.
    if (!isStatus(error, 'Invalid')) throw error;
  });
}
