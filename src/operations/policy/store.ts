import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { DATA_POLICIES, type DataPolicy, OVERRIDE_ANNOTATION, type PolicyStatus } from '../base/data-policy.ts';
import { withNews } from './status.ts';

/**
 * Stores a status, and takes the override away where it was used. Both name the version of the policy that was read: of two who
 * want to let a member go one gets a Conflict.
 */
export async function storeStatus(
  client: Client,
  policy: DataPolicy,
  status: PolicyStatus,
  letGone: boolean,
): Promise<void> {
  const { namespace = '', name = '', resourceVersion } = policy.metadata;
  const target = { ...DATA_POLICIES, namespace };
  let current = policy;
  if (letGone) {
    const metadata = { resourceVersion, annotations: { [OVERRIDE_ANNOTATION]: null } };
    current = await client.patch<DataPolicy>(target, name, 'merge', { metadata });
  }
  if (!deepEqual(status, policy.status ?? {}))
    await client.update(target, { ...current, status } as KubeObject, 'status');
}

/** Adds to the timeline of a policy as it is by now, unless that ends with the same words. */
export async function storeNews(client: Client, { metadata }: DataPolicy, says: string, now: number): Promise<void> {
  const { namespace = '', name = '' } = metadata;
  const policy = await client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, name);
  const { status = {} } = policy;
  if (status.timeline?.at(-1)?.says !== says)
    await storeStatus(client, policy, { ...status, timeline: withNews(status, [says], now) }, false);
}
