// What it means for the restart of a leader that no other member would take over by itself.
import { STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { DataPolicy } from '../../base/data-policy.ts';
import { unlessForbidden } from '../../base/reads.ts';
import type { Reason } from '../../base/reason.ts';
import { isNoFailover } from '../../databases/failover-reasons.ts';
import type { SideEffects } from '../../databases/restart/driver.ts';
import { managerOf, managerProfileOf, whyManagerFails } from '../../members/failover-manager.ts';
import { PolicyReader, readPolicyOf } from '../../policy/reader.ts';
import { allMembers } from '../../policy/sets.ts';
import { reportOf } from '../../policy/snapshot.ts';
import { typed } from '../../workload/objects.ts';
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

/** Undefined if the user may not look for the manager. */
async function whyNotManaged(run: Run, { snapshot }: View): Promise<Reason | null | undefined> {
  const { client, clock } = run.context;
  const { namespace, set } = snapshot.facts;
  const sets = await client.list<KubeObject>({ ...STATEFUL_SETS, namespace }).catch(unlessForbidden);
  if (sets === null) return undefined;
  const found = managerOf(set, sets.items.map(typed));
  if (found === undefined) return null;
  const { name = '' } = found.set.metadata;
  const stored = await readPolicyOf(client, namespace, name).catch(unlessForbidden);
  const policy = (stored ?? { metadata: { namespace, name } }) as DataPolicy;
  const own = sets.items.filter(({ metadata }) => metadata.name === name);
  const data = await databaseOf(run).query(await new PolicyReader({ client, clock, asUser: true }).at(policy, own));
  return whyManagerFails(snapshot.data!, { name, data: data ?? undefined, isGuess: found.isGuess });
}

export async function byFailoverManager(run: Run, view: View, member: string): Promise<readonly SideEffects[]> {
  const { snapshot } = view;
  const report = reportOf(member, snapshot);
  if (report?.role !== 'leader' || allMembers(snapshot).length === 1) return [];
  const reported = (report.notices ?? []).map(({ why }) => why).filter(isNoFailover);
  const outside = managerProfileOf(snapshot.profile?.name) === undefined ? null : await whyNotManaged(run, view);
  if (outside === undefined)
    run.context.warn('you may not list StatefulSets, so a failover manager that is down is not noticed');
  return [...reported, ...(outside ? [outside] : [])].map(effectOf);
}
