import type { Reason } from '../../base/reason.ts';
import { isNoFailover } from '../../databases/failover-reasons.ts';
import type { SideEffects } from '../../databases/restart/driver.ts';
import { allMembers } from '../../policy/sets.ts';
import { reportOf } from '../../policy/snapshot.ts';
import type { Run } from '../change.ts';
import { databaseOf, type View } from './view.ts';

/**
 * A switchover needs only one Sentinel, and no quorum. Without any, the leader would stop as the leader, and a manager
 * that returned meanwhile would race with its restart.
 */
function effectOf(why: Reason): SideEffects {
  if (why.reason === 'FailoverManagerDown')
    return {
      dangers: [
        `${why.message}. A manager that returns during the restart may promote a second leader, so start it first`,
      ],
      notes: [],
    };
  return { dangers: [], notes: [`${why.message}. The leader stops only after a switchover has succeeded`] };
}

export async function byFailoverManager(run: Run, view: View, member: string): Promise<readonly SideEffects[]> {
  const { snapshot } = view;
  const report = reportOf(member, snapshot);
  if (report?.role !== 'leader' || allMembers(snapshot).length === 1) return [];
  const reported = (report.notices ?? []).map(({ why }) => why).filter(isNoFailover);
  const outside = await databaseOf(run).whyNotManaged(snapshot);
  if (outside === undefined)
    run.context.warn('you may not list StatefulSets, so a failover manager that is down is not noticed');
  return [...reported, ...(outside ? [outside] : [])].map(effectOf);
}
