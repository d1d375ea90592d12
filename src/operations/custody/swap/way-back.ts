import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { containerFor } from '../../members/index.ts';
import { clusterAccess } from '../../workload/cluster-access.ts';
import { workloadOf } from '../../workload/database.ts';
import { refuseUnlessAccepted } from '../risks.ts';

/**
 * Kept volumes are a way back only if their database keeps its data when it starts on them again.
 * @throws OperationError if a running member would discard some
 */
export async function checkWayBack(context: Context, set: StatefulSet): Promise<void> {
  const { profile } = await workloadOf(context, set);
  const container = profile && containerFor(set, profile);
  if (profile?.whyDiscarded === undefined || container === undefined) return;
  const { members } = await clusterAccess(context, set, profile).facts();
  for (const member of members) {
    const why = profile.whyDiscarded(member, container);
    if (why === null) continue;
    const loss = `the present data of ${member.name} would not survive a return to it: ${why.message}`;
    return refuseUnlessAccepted(context, 'volatile-data', loss);
  }
}
