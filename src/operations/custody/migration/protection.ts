// Moves a DataPolicy, its budget and BackupSchedules to the workloads that a database has been migrated to.

import { deepEqual } from '../../../base/json.ts';
import { POD_DISRUPTION_BUDGETS } from '../../../client/resources.ts';
import { BACKUP_SCHEDULES, type BackupSchedule } from '../../base/backup-schedule.ts';
import type { Context } from '../../base/context.ts';
import { DATA_POLICIES, setsOf, writtenSpecOf } from '../../base/data-policy.ts';
import { selects } from '../../base/facts/selects.ts';
import type { PodDisruptionBudget, StatefulSet } from '../../base/observed.ts';
import { isMarked } from '../../base/protect-mark.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { readPolicyOf } from '../../policy/reader.ts';
import { nameOf } from '../../workload/objects.ts';
import { isRejection } from '../../workload/pods/admit.ts';
import { backsUp, isOfWorkload } from '../../workload/schedules.ts';
import { isDeployment } from '../../workload/workload.ts';
import type { Migration, Part } from '../volume-sets/set.ts';
import { extendJobRole } from './job-access.ts';
import { grantLogin } from './login-access.ts';

/** Marks a schedule that is suspended because an external server has its database. */
const SUSPENDED_ANNOTATION = 'perdure.dev/suspended-by-migration';

const setNamesIn = (parts: readonly Part[]): readonly string[] =>
  parts.flatMap(({ workload }) => (isDeployment(workload) ? [] : nameOf(workload)));

async function movePolicy(
  { client }: Context,
  namespace: string,
  { own, replaces, connection }: Migration,
): Promise<void> {
  const [from] = setNamesIn(replaces);
  const to = setNamesIn(own);
  const policy = from === undefined || to.length === 0 ? null : await readPolicyOf(client, namespace, from);
  if (policy === null) return;
  const { sets: _, connection: __, ...rest } = writtenSpecOf(policy);
  // A policy updates its StatefulSets in this order, so the primary comes last.
  const sets = setsOf(policy).length > 1 ? to.toReversed() : to.slice(0, 1);
  const spec = { ...rest, ...(sets.join() !== nameOf(policy) && { sets }), ...(connection && { connection }) };
  if (!deepEqual(spec, writtenSpecOf(policy)))
    await client.patch({ ...DATA_POLICIES, namespace }, nameOf(policy), 'json', [
      { op: 'add', path: '/spec', value: spec },
    ]);
}

/** Moves the budget that `protect` has created, unless the new pods have one. With two, every eviction would fail. */
async function moveBudget({ client }: Context, namespace: string, { own, replaces }: Migration): Promise<void> {
  const from = replaces[0]?.workload;
  const to = own[0]?.workload;
  if (from === undefined || to === undefined) return;
  const budgets = { ...POD_DISRUPTION_BUDGETS, namespace };
  const { items } = await client.list<PodDisruptionBudget>(budgets);
  const covering = ({ spec }: StatefulSet): readonly PodDisruptionBudget[] =>
    items.filter((each) => selects(each.spec.selector, spec.template.metadata?.labels));
  const budget = covering(from).find(isMarked);
  if (budget !== undefined && covering(to).length === 0)
    await client.patch(budgets, nameOf(budget), 'json', [
      { op: 'add', path: '/spec/selector', value: to.spec.selector },
    ]);
}

type Sides = Pick<Migration, 'own' | 'replaces'>;

export async function formerSchedules(
  { client }: Context,
  namespace: string,
  { own, replaces }: Sides,
): Promise<readonly BackupSchedule[]> {
  const { workload } = (replaces[0] ?? own[0])!;
  const found = await client.list<BackupSchedule>({ ...BACKUP_SCHEDULES, namespace }).catch(nullIfMissing);
  return (found?.items ?? []).filter((each) => isOfWorkload(each) && backsUp(each, workload));
}

/** Call it before the schedules move, because they then start a backup at once. */
export async function extendJobRoles(context: Context, namespace: string, sides: Sides, dryRun = false): Promise<void> {
  for (const schedule of await formerSchedules(context, namespace, sides))
    await extendJobRole(context, schedule, sides.own, dryRun);
}

async function moveSchedules(context: Context, namespace: string, migration: Migration): Promise<void> {
  const { client } = context;
  const to = migration.own[0]?.workload;
  const schedules = { ...BACKUP_SCHEDULES, namespace };
  for (const schedule of await formerSchedules(context, namespace, migration)) {
    const patch = (change: object) => client.patch(schedules, nameOf(schedule), 'merge', change);
    const suspend = (value: true | null) =>
      patch({ metadata: { annotations: { [SUSPENDED_ANNOTATION]: value && 'true' } }, spec: { suspend: value } });
    if (to === undefined) {
      if (!schedule.spec.suspend) await suspend(true);
    } else if (!backsUp(schedule, to)) {
      const field = isDeployment(to) ? 'deployment' : 'statefulSet';
      await patch({ spec: { target: { statefulSet: null, deployment: null, [field]: nameOf(to) } } });
    } else if (schedule.metadata.annotations?.[SUSPENDED_ANNOTATION]) await suspend(null);
  }
}

/** The database may be down, so a refusal is only a warning. */
export async function moveProtection(context: Context, namespace: string, migration: Migration): Promise<void> {
  for (const [kind, move] of Object.entries({
    DataPolicy: movePolicy,
    'Role of the operator': grantLogin,
    PodDisruptionBudget: moveBudget,
    'Role of backup Jobs': extendJobRoles,
    BackupSchedule: moveSchedules,
  }))
    await move(context, namespace, migration).catch((error: unknown) => {
      if (!isRejection(error)) throw error;
      context.harm(
        'wrong-result',
        `any ${kind} still names the former workload (${error.message}). Change it yourself`,
      );
    });
}
