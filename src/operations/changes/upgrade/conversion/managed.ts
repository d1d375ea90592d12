// A major upgrade under a failover manager, which could promote a replica while the members stop.
import type { KubeObject } from '../../../../schema/object.ts';
import { OperationError } from '../../../base/context.ts';
import type { FailoverManager, Tenure } from '../../../databases/converter.ts';
import { leaderRecords } from '../../../workload/leader-records.ts';
import { detached } from '../../../workload/objects.ts';
import type { Run } from '../../change.ts';
import type { View } from '../../gate/view.ts';

export async function managerRecords({ context }: Run, { snapshot }: View): Promise<readonly KubeObject[]> {
  const { set, namespace } = snapshot.facts;
  const found = await leaderRecords(context, { namespace, set, profile: snapshot.profile });
  return found.map(({ object }) => detached(object));
}

/** Why a replica may have taken writes that the stopped `primary` lacks. `before` is from when it was last seen to lead. */
export function whyNotLastLeader(
  primary: string,
  before: Tenure | undefined,
  after: Tenure | undefined,
): string | undefined {
  if (before?.leader !== primary) return `${primary} is no longer the primary`;
  if (after === undefined) return `it is not known whether ${primary} led until it stopped`;
  return after.since === before.since ? undefined : `there was a failover while ${primary} stopped`;
}

/**
 * Call this before the members stop. Call the returned function once they have: it returns the manager's state.
 * @throws OperationError from that function, if another member may have led since
 */
export async function watchTenure(
  run: Run,
  view: View,
  manager: FailoverManager | undefined,
  primary: string,
): Promise<() => Promise<readonly KubeObject[]>> {
  if (manager === undefined) return async () => [];
  const before = manager.tenureIn(await managerRecords(run, view));
  return async () => {
    const records = await managerRecords(run, view);
    const why = whyNotLastLeader(primary, before, manager.tenureIn(records));
    if (why !== undefined) throw new OperationError(`${why}. Run the command again`);
    return records;
  };
}
