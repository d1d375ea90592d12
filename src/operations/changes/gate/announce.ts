import { isStatus } from '../../../schema/status.ts';
import { OperationError } from '../../base/context.ts';
import { DATA_POLICIES, type DataPolicy } from '../../base/data-policy.ts';
import type { Switchover } from '../../policy/decision.ts';
import { storeSwitchover } from '../../policy/store.ts';
import type { Run } from '../change.ts';
import type { View } from './view.ts';

const MAX_TRIES = 5;

/**
 * Stores a switchover in the DataPolicy, so that the policy lets no member stop while it runs, and does not report a
 * failover afterwards.
 * @throws OperationError if the policy has just allowed another member to stop
 */
export async function announceSwitchover({ context }: Run, view: View, switchover: Switchover): Promise<void> {
  const { client, clock } = context;
  const { namespace = '', name = '' } = view.policy.metadata;
  for (let tries = 1; ; tries++) {
    const policy = await client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, name);
    const { permit } = policy.status ?? {};
    if (permit && permit.member !== switchover.from && view.pods.some(({ metadata }) => metadata.uid === permit.uid))
      throw new OperationError(
        `no switchover was requested, because ${permit.member} is about to stop. Try again later`,
      );
    try {
      return await storeSwitchover(client, policy, switchover, clock.now());
    } catch (error) {
      if (isStatus(error, 'Forbidden'))
        return context.warn(
          'fallback',
          'you may not update the DataPolicy, so it does not hold evictions during the switchover',
        );
      if (!isStatus(error, 'Conflict') || tries === MAX_TRIES) throw error;
    }
  }
}
