// What a restore in place changes or endangers, besides the data that the user asked to replace.

import { deepEqual } from '../../../base/json.ts';
import { type Context, OperationError, SILENT } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { flagFor } from '../../custody/risks.ts';
import { examineReplicas } from '../../custody/swap/replica-data.ts';
import { checkReplicaSets } from '../../custody/swap/replica-sets.ts';
import { checkServicesFollow } from '../../custody/swap/services.ts';
import { checkSharedPositions } from '../../custody/swap/shared-positions.ts';
import { checkWayBack } from '../../custody/swap/way-back.ts';
import { backupMethodOf } from '../../databases/backup-methods.ts';
import { containerFor } from '../../members/index.ts';
import { workloadOf } from '../../workload/database.ts';
import { findLeader } from '../../workload/leader.ts';
import { nameOf } from '../../workload/objects.ts';
import { surveyOf } from '../../workload/survey.ts';
import { memberOf } from '../../workload/transfer/member.ts';
import type { Backup } from '../format.ts';
import { manifestOf } from '../manifests.ts';
import { OTHER_SERVER } from '../proof/other-servers.ts';
import { checkNoLaterRows } from '../volatile-rows.ts';
import { currentOf } from './in-place.ts';
import { changedObjects } from './place.ts';
import type { Target } from './target.ts';

/** @throws OperationError if a replica has data that its restart would discard */
export async function checkReplicaData(context: Context, target: Target): Promise<void> {
  const set = await currentOf(context, target);
  const why = set && (await examineReplicas(context, { set, profile: target.profile }));
  if (why)
    throw new OperationError(
      `nothing was changed: ${why}. Undoing the restore would not bring that back. Save what you need, and then pass ${flagFor('replica-data')}`,
    );
}

/** @throws OperationError if replicas in another StatefulSet would keep the present data, or clients be cut off */
export async function checkDependents(context: Context, target: Target): Promise<void> {
  const set = await currentOf(context, target);
  if (set === null) return;
  await checkReplicaSets(context, set);
  await checkSharedPositions(context, set);
  await checkWayBack(context, set);
  await checkServicesFollow(context, set, target.set, target.objects);
}

/** @throws OperationError if the pods run another server, whose data the restore would replace with nothing */
export function checkOtherServers({ status }: Backup): void {
  const names = (status.inventory?.notSaved ?? [])
    .map(({ name }) => name)
    .filter((name) => name.startsWith(OTHER_SERVER));
  if (names.length > 0)
    throw new OperationError(
      `nothing was changed: the backup leaves out ${listed(names)}, which may restart without its data. Save that data, and then pass ${flagFor('other-server')}`,
    );
}

export async function warnOfSideEffects(context: Context, target: Target, backup: Backup): Promise<void> {
  const set = await currentOf(context, target);
  if (set === null) return;
  const source = `${backup.metadata.namespace}/${backup.spec.statefulSet}`;
  const replaced = `${target.namespace}/${nameOf(set)}`;
  if (source !== replaced) context.note(`this is a backup of ${source}, but it replaces the data of ${replaced}`);
  const changed = await changedObjects(context, target);
  const names = changed.map((each) => `${each.kind} ${nameOf(each)}`);
  const { replayed } = target;
  if (names.length > 0) context.note(`the backup's versions replace ${listed(names, 8)}`);
  const { template } = manifestOf(set).spec;
  if (replayed && source === replaced && !deepEqual(template.spec, target.set.spec.template.spec))
    context.warn(
      'next-step',
      `${replaced} gets the backup's pod template, although its data is replayed to ${replayed.until}. Apply later changes to the template again`,
    );
}

/** @throws OperationError if the running database has rows that the replayed log lacks */
export async function checkLogHasAllRows(context: Context, target: Target, backup: Backup): Promise<void> {
  const current = target.replayed && target.replacesSource ? await currentOf(context, target) : null;
  if (current === null) return;
  const { set, profile } = await workloadOf(context, current);
  const command = backupMethodOf(profile)?.survey;
  if (profile === undefined || command === undefined) return;
  // If the database cannot be asked, the restored one is, and the restore then exits with 2.
  const survey = await findLeader({ ...context, ...SILENT }, set, profile)
    .then(({ facts }) => surveyOf(memberOf(context, set, profile, facts.name), command, containerFor(set, profile)!))
    .catch(() => context.signal.throwIfAborted());
  if (survey) checkNoLaterRows(context, backup, survey);
}
