// What a cut-over checks and prepares in the cluster that the database leaves.

import { SERVICE_ACCOUNTS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { backupLog } from '../../backup/backup-log.ts';
import { findMarkers } from '../../backup/proof/markers.ts';
import { openSource, type Source } from '../../backup/source.ts';
import type { Site } from '../../backup/standby/session.ts';
import { openBackup, type StoredBackup } from '../../backup/stored.ts';
import { BACKUP_SCHEDULES, type BackupSchedule } from '../../base/backup-schedule.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { JOB_FIELDS, type Standby, type StandbySpec } from '../../base/standby.ts';
import { listed } from '../../base/text.ts';
import { requireCurrentCrds } from '../../crds/outdated.ts';
import { memberClaimsOf } from '../../custody/hold.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { checkCanStop, checkSwappable, missingPermission } from '../../custody/swap/preflight.ts';
import { examineReplicas } from '../../custody/swap/replica-data.ts';
import { checkReplicaSets } from '../../custody/swap/replica-sets.ts';
import { checkSharedPositions } from '../../custody/swap/shared-positions.ts';
import { restartOf } from '../../databases/day-two.ts';
import { driverOf } from '../../members/driver.ts';
import { containerFor } from '../../members/index.ts';
import { declaredBy } from '../../policy/next-start.ts';
import { workloadOf } from '../../workload/database.ts';
import { nameOf } from '../../workload/objects.ts';
import { backsUp } from '../../workload/schedules.ts';
import { surveyOf } from '../../workload/survey.ts';
import { firstMember } from '../../workload/workload.ts';
import { isSameStore, standbyOf } from './find.ts';
import { standbyObjects } from './objects.ts';

export interface Subject {
  readonly namespace: string;
  readonly name: string;
}

export const setOf = ({ client }: Context, { namespace, name }: Subject): Promise<StatefulSet> =>
  client.get<StatefulSet>({ ...STATEFUL_SETS, namespace }, name);

/** The Standby that this cluster has or gets, last among the objects to create. It reaches the store as the schedule does. */
export async function sourceStandbyObjects(
  context: Context,
  subject: Subject,
  store: string,
): Promise<readonly KubeObject[]> {
  const { client } = context;
  const { namespace, name } = subject;
  const existing = await standbyOf(context, namespace, name);
  if (existing !== undefined && isSameStore(existing.spec.store, store)) return [existing];
  if (existing !== undefined)
    throw new OperationError(`the two Standbys follow different stores: ${existing.spec.store} and ${store}`);
  await requireCurrentCrds(client).catch(unlessForbidden);
  const set = await setOf(context, subject);
  const { items } = await client.list<BackupSchedule>({ ...BACKUP_SCHEDULES, namespace });
  const schedule = items.find((each) => backsUp(each, set) && isSameStore(each.spec.store, store));
  if (schedule === undefined) throw new OperationError(`no BackupSchedule of ${namespace}/${name} writes to ${store}`);
  const fields = Object.fromEntries(JOB_FIELDS.map((field) => [field, schedule.spec[field]])) as unknown as StandbySpec;
  const account = await client.get<KubeObject>({ ...SERVICE_ACCOUNTS, namespace }, fields.serviceAccountName);
  const [claim] = (await memberClaimsOf(context, namespace, set)).real;
  const spec = { ...fields, storageClass: claim?.spec.storageClassName || undefined };
  const ofIdentity = Object.entries(account.metadata.annotations ?? {}).filter(
    ([key]) => !/kubernetes\.io|argoproj|helm\.sh/.test(key),
  );
  return standbyObjects({ namespace, name, spec, annotations: Object.fromEntries(ofIdentity) });
}

export const leaderOf = async (context: Context, set: StatefulSet) =>
  openSource({ ...context, report: () => {} }, await workloadOf(context, set));

async function checkNothingStays(context: Context, { set, profile, commands, member }: Source): Promise<void> {
  if (commands.survey === undefined) return;
  const survey = await surveyOf(member, commands.survey, containerFor(set, profile)!);
  if (survey.volatile.length > 0)
    refuseUnlessAccepted(context, 'volatile-data', `the log does not have the data of ${listed(survey.volatile)}`);
  const markers = survey.others.length === 0 ? [] : await findMarkers(member, survey);
  const files = survey.others.map(({ path }) => path).filter((path) => !markers.includes(path));
  if (files.length > 0)
    refuseUnlessAccepted(
      context,
      'unmounted-files',
      `the standby has only the database's files, so ${listed(files, 8)} would stay on the old volume`,
    );
}

/** A server that would not start with its settings could neither take over nor come back. */
async function checkStartsAgain(context: Context, { set, profile, member }: Source): Promise<void> {
  const check = driverOf(profile).runsScripts ? restartOf(profile.name).settings : undefined;
  if (check === undefined) return;
  const effects = await check.judge(await member.text(check.command), member.name, () => declaredBy(context, set));
  const [danger] = [...effects.dangers, ...(effects.unknowns ?? [])];
  if (danger !== undefined) refuseUnlessAccepted(context, 'side-effects', `a cut-over is a restart, and ${danger}`);
}

/** @throws OperationError if stopping the database here would lose something that is in no log, or would get stuck */
export async function checkCanLeave(context: Context, set: StatefulSet): Promise<void> {
  const { namespace = '' } = set.metadata;
  const missing = await missingPermission(context, namespace);
  if (missing !== undefined) throw new OperationError(`${missing}, which is needed to keep the volumes`);
  const { items } = await context.client.list<BackupSchedule>({ ...BACKUP_SCHEDULES, namespace });
  if (!items.some((each) => backsUp(each, set) && each.spec.log !== undefined))
    throw new OperationError(
      'no BackupSchedule ships its log, so the old cluster could not follow. Run "perdure protect" with --store and --log-schedule',
    );
  const source = await leaderOf(context, set);
  const { profile, member } = source;
  // The members stop from the last to the first, so a failover manager would promote one that is still running.
  if (member.name !== firstMember(set))
    throw new OperationError(
      `${member.name} leads. Make the first member lead: perdure switchover sts/${nameOf(set)} --to ${firstMember(set)} -n ${namespace}`,
    );
  await checkNothingStays(context, source);
  await checkStartsAgain(context, source);
  const onlyOnReplica = await examineReplicas(context, { set, profile });
  if (onlyOnReplica) refuseUnlessAccepted(context, 'replica-data', onlyOnReplica);
  await checkSharedPositions(context, set);
  await checkReplicaSets(context, set);
  await checkCanStop(context, set);
  await checkSwappable(context, namespace, set, (await memberClaimsOf(context, namespace, set)).real.map(nameOf));
}

/** A standby replays from the last checkpoint whenever it starts, so a recent one shortens the pause. */
export async function checkpoint(context: Context, set: StatefulSet): Promise<void> {
  const { profile, member } = await leaderOf(context, set);
  if (profile.shutdown !== undefined) await member.text(profile.shutdown.ask);
}

export async function shipLog(
  context: Context,
  { store, keyFile }: Site,
  { namespace, name }: Subject,
): Promise<StoredBackup> {
  const { client, clock, random, signal } = context;
  const accept = context.accepted?.includes('stored-passwords') ? (['stored-passwords'] as const) : [];
  const { metadata } = await backupLog(
    { namespace, name, store, keyFile, measure: false, accept },
    { client, clock, random, signal },
  );
  return openBackup(store, metadata.name, keyFile);
}

export const lastOf = (objects: readonly KubeObject[]): Standby => objects.at(-1) as Standby;
