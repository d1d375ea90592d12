// A restore in place stops every member, and restarts them on their old volumes if it fails. Some data on a replica does
// not survive that, so keeping the volumes does not keep it.
import { type Context, OperationError } from '../../base/context.ts';
import type { MemberFacts } from '../../base/member-facts.ts';
import { whyUnique } from '../../members/health.ts';
import { clusterAccess } from '../cluster-access.ts';
import { workloadOf } from '../source.ts';
import { currentOf } from './in-place.ts';
import type { Target } from './target.ts';

/** Returns a message if a replica is known to have data that a restart would discard. */
export function whyRestartLoses(report: MemberFacts): string | undefined {
  const { name, role, link, soleCopies } = report;
  if (role !== 'follower') return undefined;
  if (link?.known && link.value.receiving && !link.value.applying)
    return `replay is paused on ${name}, so it may hold data that was deleted since`;
  return soleCopies?.known && soleCopies.value.volatile ? whyUnique(report)?.message : undefined;
}

/** Whether a report lacks a fact that `whyRestartLoses` needs. */
export const isUnexamined = ({ role, link, soleCopies }: MemberFacts): boolean =>
  role === null || (role === 'follower' && (link?.known === false || soleCopies?.known === false));

/**
 * Checks the replicas that respond. The others cause only a warning, because a broken database must remain restorable.
 * @throws OperationError
 */
export async function checkReplicaData(context: Context, target: Target): Promise<void> {
  const set = await currentOf(context, target);
  if (set === null || (set.spec.replicas ?? 1) < 2) return;
  const { profile } = await workloadOf(context, set).catch(() => target);
  if (profile === undefined || profile.verdicts) return;
  const { members } = await clusterAccess(context, set, profile).facts();
  for (const { name } of members.filter(isUnexamined))
    context.warn(`it is not known whether ${name} has data that a restart would discard`);
  const [why] = members.flatMap((each) => whyRestartLoses(each) ?? []);
  if (why !== undefined)
    throw new OperationError(
      `nothing was changed: ${why}. Undoing the restore would not bring that back. Save what you need, and then pass --discard`,
    );
}
