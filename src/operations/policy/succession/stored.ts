// An outdated CRD prunes `status.locations` without an error, and the policy then reviews no new workload. Its gates still
// work, so this has a condition of its own, which does not affect Ready.

import type { Client } from '../../../client/client.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { isStatus } from '../../../schema/status.ts';
import { DATA_POLICIES, type DataPolicy, LOCATED, type PolicyStatus } from '../../base/data-policy.ts';
import type { PolicyTarget } from '../reader.ts';
import { withReadiness } from '../readiness.ts';
import { progress } from '../reasons.ts';
import type { PolicySnapshot } from '../snapshot.ts';
import { withCondition } from '../status.ts';
import { storeStatus } from '../store.ts';

const hasLocations = (status: PolicyStatus | undefined): boolean => Boolean(status?.locations?.length);

/** Call it once the status `written` is stored. Sets `Located` to False if its locations were pruned, and else removes it. */
export async function checkLocationsStored(
  { client, recorder }: { readonly client: Client; readonly recorder: EventRecorder },
  { policy, set, snapshot }: PolicyTarget & { readonly snapshot: PolicySnapshot },
  written: PolicyStatus,
): Promise<void> {
  const isReported = written.conditions?.some(({ type }) => type === LOCATED) === true;
  const isFirst = hasLocations(written) && !hasLocations(policy.status);
  if (!isFirst && !(isReported && (hasLocations(written) || snapshot.spec.allowDataLoss))) return;
  const { namespace = '', name = '' } = policy.metadata;
  const latest = await client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, name);
  const { status = {} } = latest;
  const isPruned = hasLocations(written) && !hasLocations(status) && !snapshot.spec.allowDataLoss;
  if (isPruned === isReported) return;
  const { reason, message } = progress.LocationNotStored({});
  const conditions = isPruned
    ? withCondition(status, LOCATED, false, reason, message, snapshot.now)
    : (status.conditions ?? []).filter(({ type }) => type !== LOCATED);
  if (isPruned) recorder.event(set, 'Warning', 'DataPolicy', message);
  // After a conflict, the next query tries again.
  await storeStatus(client, latest, withReadiness({ ...status, conditions }, snapshot.now), false).catch(
    (error: unknown) => isStatus(error, 'Conflict') || Promise.reject(error),
  );
}
