import { type Context, OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { managedBy } from '../../databases/day-two.ts';
import { clusterAccess } from '../../workload/cluster-access.ts';
import { workloadOf } from '../../workload/database.ts';
import { flagFor } from '../risks.ts';

/** The streams of logical replication, as far as the members answer. None if the user has accepted a gap in them. */
export async function sharedPositionsOf(context: Context, set: StatefulSet): Promise<readonly string[]> {
  const { profile } = await workloadOf(context, set);
  const command = managedBy(profile?.name)?.sharedPositions;
  if (profile === undefined || command === undefined || context.accepted?.includes('replication-progress')) return [];
  const session = await clusterAccess(context, set, profile).session();
  const answers = await Promise.allSettled(session.members.map((each) => session.exec(each, command)));
  const printed = answers.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
  return [...new Set(printed.flatMap((each) => each.split('\n')).filter(Boolean))];
}

/** @throws OperationError if older data would leave a gap in logical replication */
export async function checkSharedPositions(context: Context, set: StatefulSet): Promise<void> {
  const streams = await sharedPositionsOf(context, set);
  if (streams.length > 0)
    throw new OperationError(
      `nothing was changed: the other end of ${listed(streams)} has moved on since that data was in service, so the two would differ for good. To go back, and synchronize them again yourself, pass ${flagFor('replication-progress')}`,
    );
}
