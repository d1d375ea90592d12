import { deepEqual } from '../../../base/json.ts';
import { OperationError } from '../../base/context.ts';
import { allMembers } from '../../policy/sets.ts';
import type { PolicySnapshot } from '../../policy/snapshot.ts';
import type { Run } from '../change.ts';
import { whyBusy, whyNotBack } from '../gate/judge.ts';
import { look, type View } from '../gate/view.ts';
import { waitUntil } from '../wait.ts';

/** Returns the reason why an upgrade cannot begin, or null if the StatefulSet is idle and all members are healthy. */
export const whyUnfit = (snapshot: PolicySnapshot): string | null =>
  (whyBusy(snapshot) ?? allMembers(snapshot).flatMap((member) => whyNotBack(member, snapshot) ?? [])[0])?.message ??
  null;

/**
 * Waits until all members are healthy, and checks that the StatefulSet has not changed since the upgrade was planned.
 * The plan may be hours old by now, because the backup and the rehearsal run first.
 * @throws OperationError if the plan no longer holds
 */
export async function stillFit(run: Run, planned: View): Promise<View> {
  const essence = ({ set: { metadata, spec } }: View) => [metadata.uid, spec.template, spec.replicas];
  let view = planned;
  await waitUntil(run, 'all members are healthy', async () => {
    view = await look(run);
    if (deepEqual(essence(view), essence(planned))) return whyUnfit(view.snapshot);
    throw new OperationError(`sts/${run.options.name} was updated after the plan was made. Run the command again`);
  });
  return view;
}
