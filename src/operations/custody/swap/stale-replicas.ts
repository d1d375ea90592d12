// Detects whether returning to earlier Redis volumes could lose data. The volumes do not record which member was the
// master, so a stale replica could start as the master. The former master would then sync from it, and discard the only
// current copy of the data.

import type { Context } from '../../base/context.ts';
import type { SetDataFacts } from '../../base/member-facts.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { shellQuote } from '../../base/text.ts';
import { whyNotHealthy } from '../../members/health.ts';
import { workloadOf } from '../../workload/database.ts';
import { findLeader } from '../../workload/leader.ts';
import { liveVersionOf, typed } from '../../workload/objects.ts';
import { firstMember } from '../../workload/workload.ts';
import type { VolumeSet } from '../volume-sets/set.ts';
import { setName } from '../volume-sets/set.ts';

/** True unless every replica in the StatefulSet is known to have caught up. */
export const hasStaleReplica = ({ spec: { replicas = 1 } }: StatefulSet, data: SetDataFacts): boolean =>
  data.members.filter((each) => each.role === 'follower' && whyNotHealthy(each, data, 0) === null).length <
  replicas - 1;

/**
 * Returns a member that could wrongly become the master when the old volumes are put back. The right master is
 * `leader`, which led when those volumes were last used. Two members could take its place:
 * - The first member, because it starts first.
 * - `present`, the master that the Sentinels know now. If its name is unknown, the text "A replica" is used instead.
 */
export const rivalOf = (leader: string, set: StatefulSet, present: string | undefined): string | undefined =>
  [firstMember(set), present ?? 'A replica'].find((each) => each !== leader);

/** Returns a reason if a stale replica could become the master on these kept volumes. */
export async function whyReplicaMayLead(context: Context, kept: VolumeSet): Promise<string | undefined> {
  if (kept.kind !== 'workload' || kept.staleReplicas === undefined) return undefined;
  const { leader, backup } = kept.staleReplicas;
  const set = typed((await liveVersionOf(context, kept.namespace, kept.workload)) ?? kept.workload);
  const { profile } = await workloadOf(context, set);
  // A leader that is not known counts as a rival.
  const present = profile && (await findLeader(context, set, profile).catch(() => undefined));
  const rival = rivalOf(leader, set, present?.facts.name);
  return (
    rival &&
    `on ${setName(kept)}, ${leader} was the master and a replica was behind. ${rival} could start as the master and erase the newer data. To get that data back: perdure restore ${shellQuote(backup)} --in-place -n ${kept.namespace}`
  );
}
