// Writes `status.failover` by compare-and-swap. The policy's controller writes the rest of that status.
import { deepEqual } from '../../base/json.ts';
import { isStatus } from '../../schema/status.ts';
import { type Context, OperationError } from '../base/context.ts';
import { DATA_POLICIES, type DataPolicy, type PolicyStatus } from '../base/data-policy.ts';
import { CAN_FAIL_OVER, type FailoverStatus } from '../base/failover.ts';
import { withCondition } from '../policy/status.ts';
import { storeStatus } from '../policy/store.ts';
import type { Verdict } from './verdict.ts';

const MAX_TRIES = 10;

/** Another process has changed the record since it was read, so the decision that rested on it is void. */
export class RecordChanged extends OperationError {}

/** Applies a change to the present status, and returns the policy as it then is. */
export async function updateStatus(
  { client }: Context,
  { metadata: { namespace = '', name = '', uid } }: Pick<DataPolicy, 'metadata'>,
  change: (status: PolicyStatus) => PolicyStatus,
): Promise<DataPolicy> {
  for (let attempt = 1; ; attempt++) {
    const policy = await client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, name);
    if (policy.metadata.uid !== uid) throw new RecordChanged(`DataPolicy ${name} has been replaced`);
    const status = change(policy.status ?? {});
    try {
      await storeStatus(client, policy, status, false);
      return { ...policy, status };
    } catch (error) {
      if (!isStatus(error, 'Conflict') || attempt === MAX_TRIES) throw error;
    }
  }
}

const apartFromRenewal = (record: FailoverStatus | undefined) => record && { ...record, observedAt: '', mark: null };

/** @throws RecordChanged unless the stored record is still that of `policy` */
export function swapRecord(
  context: Context,
  policy: DataPolicy,
  next: FailoverStatus,
  verdict?: Verdict,
): Promise<DataPolicy> {
  return updateStatus(context, policy, (status) => {
    if (!deepEqual(apartFromRenewal(status.failover), apartFromRenewal(policy.status?.failover)))
      throw new RecordChanged('another process has changed the standbys in the meantime');
    const swapped = { ...status, failover: next };
    return verdict === undefined ? swapped : withVerdict(swapped, verdict, context.clock.now());
  });
}

export function withVerdict(status: PolicyStatus, { holds, why }: Verdict, now: number): PolicyStatus {
  return { ...status, conditions: withCondition(status, CAN_FAIL_OVER, holds, why.reason, why.message, now) };
}

export function withoutFailover({ failover: _, ...status }: PolicyStatus): PolicyStatus {
  const { conditions } = status;
  return conditions ? { ...status, conditions: conditions.filter(({ type }) => type !== CAN_FAIL_OVER) } : status;
}
