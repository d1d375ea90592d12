import type { Context } from '../../base/context.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { containerFor } from '../../members/index.ts';
import { responds } from '../../members/verdicts.ts';
import { clusterAccess } from '../../workload/cluster-access.ts';
import { workloadOf } from '../../workload/database.ts';
import { nameOf } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { runningPods } from '../../workload/workload.ts';
import { refuseUnlessAccepted } from '../risks.ts';

/**
 * Kept volumes are a way back only if their database keeps its data when it starts on them again.
 * @throws OperationError if a running member would discard some, or does not say
 */
export async function checkWayBack(context: Context, set: StatefulSet): Promise<void> {
  const { profile } = await workloadOf(context, set);
  const container = profile && containerFor(set, profile);
  if (profile?.whyDiscarded === undefined || container === undefined) return;
  const { members } = await clusterAccess(context, set, profile).facts();
  // A member that is down has already lost the settings that it was given at run time.
  const ready = runningPods(set, await podsIn(context, set.metadata.namespace ?? '')).filter(isReady);
  const silent = members.find((member) => !responds(member) && ready.some((pod) => nameOf(pod) === member.name));
  if (silent !== undefined && !members.some(({ role }) => role === 'leader')) {
    const doubt = `${silent.name} does not answer, so it is not known whether its data would survive a return to it`;
    return refuseUnlessAccepted(context, 'volatile-data', doubt);
  }
  for (const member of members) {
    const why = profile.whyDiscarded(member, container);
    if (why === null) continue;
    const loss = `the present data of ${member.name} would not survive a return to it: ${why.message}`;
    return refuseUnlessAccepted(context, 'volatile-data', loss);
  }
}
