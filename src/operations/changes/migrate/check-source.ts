// What must hold when a migration is planned, and again just before its source stops.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import { deepEqual } from '../../../base/json.ts';
import { controllerOf } from '../../../client/meta.ts';
import { isMarked } from '../../custody/created.ts';
import { observe, placeOf } from '../../custody/custodian.ts';
import { readLedger } from '../../custody/ledger.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import { checkCanStop, checkNotTerminating, checkSwappable } from '../../custody/swap/preflight.ts';
import { claimsIn } from '../../custody/swap/rebind.ts';
import { whyStopMayLoseData } from '../../custody/swap/volatile-data.ts';
import { whyDataLost, withHistory } from '../../members/history.ts';
import { failoverManagerOf } from '../../members/recognize.ts';
import { liveVersionOf, nameOf, typed } from '../../workload/objects.ts';
import { isDeployment, referenceTo } from '../../workload/workload.ts';
import { type Run, refuse } from '../change.ts';
import { queryAll, whyOwnData } from './replicas.ts';
import type { Source } from './source.ts';

/** @throws OperationError if the primary may not have all the data, or may not keep it when it stops */
export async function checkSource(run: Run, source: Source): Promise<void> {
  const { set, profile, parts, claim, pod } = source;
  const { context, options } = run;
  const { namespace } = options;
  const live = await liveVersionOf(context, namespace, set);
  const essence = (each: StatefulSet | null) => [each?.metadata.uid, each?.spec.template, each?.spec.replicas];
  if (!deepEqual(essence(live), essence(set)))
    refuse(`${referenceTo(set)} was updated after the plan was made. Run the command again`);
  if (set.metadata.deletionTimestamp) refuse(`${referenceTo(set)} is being deleted`);
  const subject = { namespace, workload: set };
  const { history, reading } = await observe(context, subject, await readLedger(context, placeOf(subject)));
  if (typeof reading === 'string') refuse(`${referenceTo(set)} cannot be read: ${reading}`);
  const data = withHistory(reading.data!, typeof history === 'string' ? [] : history, [set]);
  const loss = whyDataLost(data);
  if (loss && !accepts(options, 'data-loss'))
    refuse(`${loss.message}. To migrate the present data, pass ${flagFor('data-loss')}`);
  const leaders = data.members.filter(({ role }) => role === 'leader');
  if (leaders.length !== 1 || (!isDeployment(set) && leaders[0]!.name !== nameOf(pod)))
    refuse(`${nameOf(pod)} is not the only primary`);
  const manager =
    failoverManagerOf(set, profile.name) ??
    (leaders[0]!.managed || leaders[0]!.voters || data.profile !== profile.name ? 'a failover manager' : undefined);
  if (manager !== undefined)
    refuse(`${manager} could promote a replica while the primary stops, and its clients would not find the new server`);
  const all = await queryAll(run, source);
  const [unsound] = all.members.flatMap((each) => whyOwnData(each, all, nameOf(pod)) ?? []);
  if (unsound !== undefined && !accepts(options, 'replica-data'))
    refuse(`${unsound}. Only the primary's data is migrated. To go ahead, pass ${flagFor('replica-data')}`);
  const volatile = await whyStopMayLoseData(context, subject);
  if (volatile !== undefined && !accepts(options, 'volatile-data'))
    refuse(`${volatile}, so its stop may lose writes. To go ahead, pass ${flagFor('volatile-data')}`);
  for (const { workload } of parts) {
    const owner = controllerOf(workload);
    if (owner) refuse(`${owner.kind} ${owner.name} manages ${referenceTo(typed(workload))}`);
    await checkCanStop(context, workload);
  }
  checkNotTerminating(set, await claimsIn(context, namespace));
  await checkSwappable(context, namespace, set, [nameOf(claim)], (each) => isMarked(each, run.journal.state.token));
}
