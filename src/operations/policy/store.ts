import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { type ActionStatus, DATA_POLICIES, type DataPolicy, type PolicyStatus } from '../base/data-policy.ts';
import type { Step } from '../databases/driver.ts';
import { afterStep } from './actions.ts';
import { type Switchover, switchoverRequested } from './decision.ts';
import { NO_OVERRIDE } from './override.ts';
import type { Statement } from './reasons.ts';
import { withEvents } from './status.ts';

/**
 * Removes the override annotation if it was used, and then stores the status. Both writes carry a resourceVersion. If
 * two approvals race, one of them gets a Conflict.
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
    const metadata = { resourceVersion, annotations: NO_OVERRIDE };
    current = await client.patch<DataPolicy>(target, name, 'merge', { metadata });
  }
  if (deepEqual(status, policy.status ?? {})) return;
  await client.update(target, { ...current, status } as KubeObject, 'status');
}

const apartFromRenewal = ({ metadata: { uid, generation, annotations }, status }: DataPolicy) => ({
  ...{ uid, generation, annotations },
  status: { ...status, action: { ...status?.action, wantedAt: '' } },
});

/**
 * Like `storeStatus`, but retries after a Conflict if only `status.action.wantedAt` has changed.
 *
 * The admission guard renews that timestamp each time a client retries an eviction. These renewals race with the
 * controller, which reads the policy, queries the database, and then writes. With a slow database, the controller would
 * lose every race, and the member would never be prepared to stop.
 */
export async function storeDecision(
  client: Client,
  policy: DataPolicy,
  status: PolicyStatus,
  overrideUsed: boolean,
): Promise<void> {
  const { namespace = '', name = '' } = policy.metadata;
  const { action } = status;
  await storeStatus(client, policy, status, overrideUsed).catch(async (error: unknown) => {
    if (!isStatus(error, 'Conflict') || action?.name !== 'beforeStop') throw error;
    const latest = await client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, name);
    const { wantedAt } = latest.status?.action ?? {};
    if (wantedAt === undefined || !deepEqual(apartFromRenewal(latest), apartFromRenewal(policy))) throw error;
    await storeStatus(client, latest, { ...status, action: { ...action, wantedAt } }, overrideUsed);
  });
}

const MAX_TRIES = 5;

function withResult(
  status: PolicyStatus,
  action: ActionStatus<string>,
  result: Step | Error,
): PolicyStatus | undefined {
  const isSame = ({ name, member, since }: ActionStatus<string>): boolean =>
    name === action.name && member === action.member && since === action.since;
  const { action: own, scaleUp } = status;
  if (own && isSame(own)) return { ...status, action: afterStep(own, result) };
  if (scaleUp?.action && isSame(scaleUp.action))
    return { ...status, scaleUp: { ...scaleUp, action: afterStep(scaleUp.action, result) } };
  return undefined;
}

/** Stores the result of one step of `action`, unless the status holds a different action by now. */
export async function storeAction(
  client: Client,
  { metadata: { namespace = '', name = '' } }: DataPolicy,
  action: ActionStatus<string>,
  result: Step | Error,
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const policy = await client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, name);
    const status = withResult(policy.status ?? {}, action, result);
    if (status === undefined) return;
    try {
      return await storeStatus(client, policy, status, false);
    } catch (error) {
      if (!isStatus(error, 'Conflict') || attempt === MAX_TRIES) throw error;
    }
  }
}

/** Stores a switchover before it is requested. Rejects with a Conflict if the policy has changed since it was read. */
export function storeSwitchover(
  client: Client,
  policy: DataPolicy,
  switchover: Switchover,
  now: number,
): Promise<void> {
  const { status = {} } = policy;
  const timeline = withEvents(status, [switchoverRequested(switchover)], now);
  return storeStatus(client, policy, { ...status, timeline }, false);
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
  if (last?.says !== event.message || !deepEqual(last.params, event.params))
    await storeStatus(client, policy, { ...status, timeline: withEvents(status, [event], now) }, false);
}
