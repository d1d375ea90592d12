import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { DATA_POLICIES, type DataPolicy, OVERRIDE_ANNOTATION, type PolicyStatus } from '../base/data-policy.ts';
import type { Statement } from './reasons.ts';
import { withEvents } from './status.ts';

/**
 * Stores a status, and removes the override annotation if it was used. Both writes carry the resourceVersion that was read, so of two
 * concurrent approvals one gets a Conflict.
 */
export async function storeStatus(
  client: Client,
  policy: DataPolicy,
  status: PolicyStatus,
  overrideUsed: boolean,
): Promise<void> {
  const { namespace = '', name = '', resourceVersion } = policy.metadata;
  const target = { ...DATA_POLICIES, namespace };
  let current = policy;
  if (overrideUsed) {
    const metadata = { resourceVersion, annotations: { [OVERRIDE_ANNOTATION]: null } };
    current = await client.patch<DataPolicy>(target, name, 'merge', { metadata });
  }
  if (!deepEqual(status, policy.status ?? {}))
    await client.update(target, { ...current, status } as KubeObject, 'status');
}

/** Appends to the current timeline of a policy, unless the entry repeats the last one. */
export async function storeEvent(
  client: Client,
  { metadata }: DataPolicy,
  event: Statement,
  now: number,
): Promise<void> {
  const { namespace = '', name = '' } = metadata;
  const policy = await client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, name);
  const { status = {} } = policy;
  const last = status.timeline?.at(-1);
  // An outdated CRD prunes `params`.
  if (last?.says !== event.message || !deepEqual(last.params ?? event.params, event.params))
    await storeStatus(client, policy, { ...status, timeline: withEvents(status, [event], now) }, false);
}
