// A workload's history records which data its leader had, so that Perdure notices if the leader restarts without that
// data. Normally the DataPolicy stores the history. Without a policy, it exists only in the journal of a day-two
// change, such as a resize. If that change fails, it saves the history in a ConfigMap for the next command.

import { parsedObject } from '../../base/json.ts';
import { CONFIG_MAPS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type Context, OperationError } from '../base/context.ts';
import { DATA_POLICIES, type PolicyStatus } from '../base/data-policy.ts';
import { lastingUid } from '../base/set-identity.ts';
import { readPolicyOf } from '../policy/reader.ts';
import { nullIfMissing, unlessForbidden } from './manifests.ts';
import { isDeployment } from './workload.ts';

type History = NonNullable<PolicyStatus['history']>;

interface SetName {
  readonly namespace: string;
  readonly name: string;
}

const recordName = ({ name }: SetName): string => `perdure-history-${name}`;
const recordsOf = ({ namespace }: SetName) => ({ ...CONFIG_MAPS, namespace });

export const recordsLoss = (history: History = []): boolean => history.some(({ lost }) => lost !== undefined);

export const lossAdvice = (set: SetName): string =>
  `copy the members' files before any of them restarts, because they may still hold the lost data. Without a DataPolicy, accept the loss with: kubectl delete configmap ${recordName(set)} -n ${set.namespace}`;

/** @throws OperationError if the record is damaged */
export async function readHistory({ client }: Context, set: SetName): Promise<History | undefined> {
  const record = await client.get<KubeObject>(recordsOf(set), recordName(set)).catch(nullIfMissing);
  if (record === null) return undefined;
  const { history } = parsedObject<PolicyStatus>((record.data as { status?: string } | undefined)?.status ?? '') ?? {};
  if (!Array.isArray(history)) throw new OperationError(`ConfigMap ${set.namespace}/${recordName(set)} is damaged`);
  return history;
}

export async function saveHistory({ client }: Context, set: SetName, history: History): Promise<void> {
  const name = recordName(set);
  const record = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name },
    data: { status: JSON.stringify({ history }) },
  };
  await client.patch(recordsOf(set), name, 'apply', record, undefined, { fieldManager: 'perdure', force: true });
}

export async function forgetHistory({ client }: Context, set: SetName): Promise<void> {
  await client.delete(recordsOf(set), recordName(set)).catch(nullIfMissing);
}

/**
 * Reads the workload's history from its DataPolicy, or else from the ConfigMap that a failed change saved. Returns null
 * if the user has no permission to read DataPolicies. If `workload` has no UID, the result covers every earlier
 * workload of that name.
 */
export async function historyOf(context: Context, workload: KubeObject): Promise<History | null> {
  if (isDeployment(workload)) return [];
  const { namespace = '', name = '' } = workload.metadata;
  const ofPolicy = await readPolicyOf(context.client, namespace, name).then(
    (policy) => policy?.status?.history,
    unlessForbidden,
  );
  if (ofPolicy === null) return null;
  const history = ofPolicy ?? (await readHistory(context, { namespace, name })) ?? [];
  return history.filter(({ setUid }) => workload.metadata.uid === undefined || setUid === lastingUid(workload));
}

/**
 * The history entries that record a data loss. A loss that the user has accepted still counts if followers may have the
 * lost data (`survivors`).
 */
export const lossesIn = (history: History): History => history.filter(({ lost, survivors }) => lost ?? survivors);

/** Adds the losses of a deleted workload to the history of `workload`, which has replaced it on the same volumes. */
export async function restoreLosses(context: Context, workload: KubeObject, losses: History): Promise<void> {
  const { namespace = '', name = '' } = workload.metadata;
  const policy = await readPolicyOf(context.client, namespace, name);
  const history = [
    ...(policy?.status?.history ?? []).filter((each) => !losses.some(({ shard }) => shard === each.shard)),
    ...losses.map((each) => ({ ...each, setUid: lastingUid(workload) ?? '' })),
  ];
  if (policy === null) return saveHistory(context, { namespace, name }, history);
  const policies = { ...DATA_POLICIES, namespace };
  await context.client.patch(policies, policy.metadata.name ?? '', 'merge', { status: { history } }, 'status');
}
