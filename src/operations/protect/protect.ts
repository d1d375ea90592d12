import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../../schema/object.ts';
import { BACKUP_SCHEDULES, type BackupSchedule } from '../base/backup-schedule.ts';
import {
  type Context,
  contextOf,
  failedTo,
  lending,
  type OperationContext,
  OperationError,
  unlessCancelled,
} from '../base/context.ts';
import { isMarked, marked } from '../base/protect-mark.ts';
import { unlessForbidden } from '../base/reads.ts';
import type { Reason } from '../base/reason.ts';
import { check } from '../check/check.ts';
import { requireCurrentCrds } from '../crds/outdated.ts';
import { accepting } from '../custody/risks.ts';
import { isAccessBinding } from '../operator/install/access.ts';
import { describeObject } from '../operator/install/owned.ts';
import { widened } from '../workload/job-rules.ts';
import { backsUp } from '../workload/schedules.ts';
import { applyFailover } from './apply-failover.ts';
import { whyBackupsFail } from './backup-method.ts';
import { TEST_LABEL } from './backup-objects.ts';
import { BLOCKING_BUDGET_CAUSES } from './drains.ts';
import { checkFailover, failoverField } from './failover.ts';
import { firstBackup, untilServed } from './first-backup.ts';
import { type Gates, readGates, withLaterHealth } from './gates.ts';
import { annotate } from './identify.ts';
import { fittedToQuota } from './job-room.ts';
import { planKey, provideKey } from './key.ts';
import { chooseLog } from './log.ts';
import { LogSettings } from './log-settings.ts';
import { loginRole } from './login-role.ts';
import { hasDeclinedLog, LOG_DECLINED, manifestOf } from './manifests.ts';
import type { FailoverPlan, Order, ProtectOptions, ProtectPlan, ProtectResult } from './options.ts';
import { adopt, ownedBy, untilCollected } from './ownership.ts';
import { planProtection } from './plan.ts';
import { checkJobs, checkOperator } from './preflight.ts';
import { proveSchedule } from './prove.ts';
import { readExisting, readFacts, readNamespace, targetFor } from './read.ts';
import { gap } from './reasons.ts';
import { checkIdentity, readAccess } from './store-access.ts';
import { twinClasses } from './twin-classes.ts';
import { undo } from './undo.ts';
import { isHarmful, isSuspect } from './verdict.ts';

const isSchedule = ({ kind }: KubeObject): boolean => kind === 'BackupSchedule';

/** A plan, and what carries out the part of it that is not an object. */
interface Prepared {
  readonly plan: ProtectPlan;
  readonly settings: LogSettings;
}

const CLOSED_BY_FAILOVER: readonly string[] = ['SingleMember', 'MembersCannotMove'] satisfies (keyof typeof gap)[];

/** The live policy gets the field last, so that a run that is undone has changed no setting. */
const withFailover = (object: KubeObject, options: ProtectOptions, plan: FailoverPlan | undefined): KubeObject =>
  object.kind === 'DataPolicy' && options.failover !== undefined
    ? { ...object, spec: { ...object.spec, failover: failoverField(options, plan) } }
    : object;

async function makePlan(context: Context, options: ProtectOptions): Promise<Prepared> {
  const operator = await checkOperator(context, options);
  const facts = await readFacts(context, options);
  const { settings, gaps: ofLog, ...log } = await chooseLog(context, options, facts);
  const addsSchedule = options.store !== undefined && !facts.schedules.some((each) => backsUp(each, facts.set));
  const access = addsSchedule ? await readAccess(context, options) : undefined;
  // With failover, this risk concerns the promotions, and not the schedule's runs.
  const accept = options.accept?.filter((id) => id !== 'lost-commits' && !(options.failover && id === 'volatile-data'));
  const { wanted: unmarked, unprotected, ...plan } = planProtection({ ...options, ...log, access, accept }, facts);
  const policy = unmarked.find(({ kind }) => kind === 'DataPolicy');
  const armsFailover = await checkFailover(context, options, facts.set, policy);
  const stays = ({ reason }: Reason): boolean => armsFailover === undefined || !CLOSED_BY_FAILOVER.includes(reason);
  const isNew = (object: KubeObject): boolean =>
    isSchedule(object) && !facts.schedules.some(({ metadata }) => metadata.name === object.metadata.name);
  const fitted = await Promise.all(
    unmarked.map((each) => (isNew(each) ? fittedToQuota(context, facts.set, each as BackupSchedule) : each)),
  );
  const classes = await twinClasses(context, facts, fitted.find(isSchedule) as BackupSchedule | undefined);
  const own = [...(await loginRole(context, facts, policy)), ...classes, ...fitted].map(marked);
  const needsOperator = plan.policy !== null || plan.schedule !== null;
  // It has no mark, so that deleting the marked objects leaves the operator able to reset the partition.
  const wanted = [...(needsOperator ? operator.access : []), ...own];
  await untilCollected(context, await readNamespace(context, options.namespace), wanted);
  const found = await Promise.all(wanted.map((object) => readExisting(context, object)));
  const leaving = wanted.find((_, index) => found[index]?.metadata.deletionTimestamp);
  if (leaving?.kind === 'PersistentVolumeClaim')
    throw new OperationError(
      `${describeObject(leaving)} is being deleted, and its backups go with it once the schedule's Jobs are deleted. To keep them, set its volume's persistentVolumeReclaimPolicy to Retain now`,
    );
  if (leaving) throw new OperationError(`${describeObject(leaving)} is being deleted. Run this again once it is gone`);
  for (const [index, live] of found.entries())
    if (live && wanted[index]!.kind === 'ServiceAccount') checkIdentity(wanted[index]!, live);
  const tests = found[wanted.findIndex(({ kind }) => kind === 'Namespace')];
  if (tests && tests.metadata.labels?.[TEST_LABEL] !== 'true')
    throw new OperationError(`namespace ${tests.metadata.name} exists, and lacks the label ${TEST_LABEL}=true`);
  const schedule = wanted.find(isSchedule) as BackupSchedule | undefined;
  const { keyFile } = options;
  const key = schedule && keyFile !== undefined ? await planKey(context, schedule, keyFile) : undefined;
  const ofJobs = schedule === undefined ? [] : await checkJobs(context, facts.set, schedule, key);
  const wider = wanted.map((object, index) => {
    const live = found[index];
    return live && isMarked(live) ? widened(live, object) : undefined;
  });
  const widen = wider.flatMap((each) => each ?? []);
  const obstacle = schedule && !found[wanted.indexOf(schedule)] && (await whyBackupsFail(context, facts));
  const ofMethod = obstacle ? [gap.BackupsWouldFail({ why: obstacle })] : [];
  if (ofMethod[0] && !options.dryRun)
    throw new OperationError(`${ofMethod[0].message}\nTo set up the rest, omit --store`);
  const manifests = wanted.flatMap((object, index) => {
    const live = found[index];
    if (live === null || isAccessBinding(object)) return object;
    return live && isMarked(live) ? manifestOf(object, live) : [];
  });
  const shown = settings.map(({ member, name, value, undoWith }) => ({ member, name, value, undoWith }));
  const whole = {
    ...plan,
    ...(shown.length > 0 && { settings: shown }),
    ...(key && { key }),
    ...(widen.length > 0 && { widen }),
    ...(armsFailover && { armsFailover }),
    manifests: manifests.map((each) => withFailover(each, options, armsFailover)),
    create: wanted.filter((_, index) => found[index] === null),
    keep: wanted
      .filter((each, index) => found[index] !== null && !wider[index] && !(plan.addsLog && each === schedule))
      .map(describeObject),
    unprotected: [...operator.gaps, ...ofMethod, ...ofJobs, ...ofLog, ...unprotected.filter(stays)],
  };
  return { plan: whole, settings: new LogSettings(context, facts.set, settings) };
}

async function createOne(context: Context, object: KubeObject, dryRun: boolean): Promise<KubeObject> {
  context.signal.throwIfAborted();
  return context.client
    .create<KubeObject>(targetFor(object), object, { fieldManager: 'perdure-protect', dryRun })
    .catch(failedTo(context, `cannot create ${describeObject(object)}`));
}

/** Returns a plan that the API server and the user accept. `earlier` is one that the user has already accepted. */
async function agreedPlan(context: Context, options: ProtectOptions, earlier?: ProtectPlan): Promise<Prepared> {
  const nothing = earlier ? 'no object was created' : 'nothing was changed';
  const prepared = await unlessCancelled(context.signal, makePlan(context, options)).catch(failedTo(context, nothing));
  const { plan } = prepared;
  const isAgreed = isDeepStrictEqual([plan.create, plan.settings], [earlier?.create, earlier?.settings]);
  // A user may be unable to read CRDs. The operator has then checked them.
  await requireCurrentCrds(context.client).catch(unlessForbidden);
  if (options.dryRun || isAgreed) return prepared;
  // Try a server-side dry run first, but leave out role bindings and objects in other namespaces. Their dry run would
  // fail, because they need a role or namespace that has not been created yet.
  const independent = plan.create.filter(
    ({ roleRef, metadata: { namespace = plan.namespace } }) => !roleRef && namespace === plan.namespace,
  );
  for (const object of independent) await createOne(context, object, true);
  const hasEffect =
    plan.create.length > 0 ||
    plan.schedule !== null ||
    plan.addsProfile !== undefined ||
    plan.lendsShell ||
    options.failover !== undefined;
  if (hasEffect && options.confirm !== undefined && !(await options.confirm(plan)))
    throw new OperationError(`cancelled; ${nothing}`);
  // A lent shell changes the pods, so a login that needs one can be tried only now.
  return plan.lendsShell && !earlier ? agreedPlan(lending(context), options, plan) : prepared;
}

type Effects = Pick<ProtectResult, 'gatesRollouts' | 'gatesDrains' | 'backup' | 'manifests' | 'unprotected'>;

/** The gaps of a plan that may explain why its schedule failed. */
const POSSIBLE_CAUSES: readonly string[] = ['NoProfile', 'MemberNotQueried'] satisfies (keyof typeof gap)[];

/** Whether the plan's objects stay only if its schedule works. */
const isOnTrial = ({ create }: ProtectPlan, { keepsFailed }: Order): boolean => create.some(isSchedule) && !keepsFailed;

/** Waits for the schedule's run, if there is a schedule. */
async function observe(context: Context, options: ProtectOptions, plan: ProtectPlan, gates: Gates): Promise<Effects> {
  const { schedule } = plan;
  const { gaps, gatesRollouts, gatesDrains } = gates;
  const effects = { gatesRollouts, gatesDrains, backup: null, manifests: plan.manifests, unprotected: gaps };
  if (schedule === null) return effects;
  const first = isOnTrial(plan, options)
    ? await proveSchedule(context, options, schedule, !gaps.some(isSuspect))
    : await firstBackup(context, options, schedule, plan.create.some(isSchedule));
  const ofGates = plan.policy === null ? gaps : await withLaterHealth(context, options, plan.policy, gaps);
  return {
    ...effects,
    backup: first.backup,
    manifests: plan.manifests.map((each) => (first.spec && isSchedule(each) ? { ...each, spec: first.spec } : each)),
    unprotected: [...ofGates, ...first.gaps],
  };
}

/** Adds the log to an existing schedule, or notes there that the user has declined it. */
async function recordLogChoice({ client }: Context, { log }: Order, plan: ProtectPlan): Promise<void> {
  const { namespace, schedule, addsLog, manifests } = plan;
  const patch = (change: object) => client.patch({ ...BACKUP_SCHEDULES, namespace }, schedule!, 'merge', change);
  const isNewlyDeclined = log === false && manifests.some((each) => isSchedule(each) && !hasDeclinedLog(each));
  if (addsLog !== undefined) await patch({ spec: { log: { schedule: addsLog } } });
  if (isNewlyDeclined) await patch({ metadata: { annotations: LOG_DECLINED } });
}

async function findings(
  given: OperationContext,
  { namespace, name, kind }: ProtectOptions,
): Promise<readonly Reason[]> {
  if (kind === 'Deployment') return [];
  const result = await check({ namespace, names: [name] }, given);
  return result.findings
    .filter(({ severity, check: id }) => severity !== 'note' && !BLOCKING_BUDGET_CAUSES.includes(id))
    .map(({ check: id, says }) => gap.CheckFinding({ check: id, finding: says }));
}

/**
 * Creates a DataPolicy, PodDisruptionBudget and BackupSchedule for a StatefulSet, then waits for a new backup and its
 * restore test. Existing objects keep their settings. If a call is interrupted, call again to finish. The promise
 * resolves even if the backup fails, so check `backup.state` in the result. If a new schedule fails, what the call
 * created is deleted again, except backups.
 * @example
 * const { backup, unprotected } = await protect({ namespace: 'shop', name: 'db', store: 's3://backups/shop' }, { client });
 * @throws OperationError
 */
export async function protect(options: ProtectOptions, given: OperationContext): Promise<ProtectResult> {
  const context = accepting(contextOf(given), options);
  const { plan, settings } = await agreedPlan(context, options);
  const ungated = { gatesRollouts: false, gatesDrains: false };
  if (options.dryRun) return { ...plan, ...ungated, done: false, backup: null };
  const home = await readNamespace(context, plan.namespace);
  if (plan.addsProfile !== undefined)
    await annotate(context, options, plan.addsProfile).catch(failedTo(context, `cannot annotate ${plan.name}`));
  const created: KubeObject[] = [];
  const takeBack = async (): Promise<readonly Reason[]> => {
    const left = [...(await undo(context, created)), ...(await settings.undo())];
    if (plan.addsProfile !== undefined) await annotate(context, options, null);
    return left;
  };
  let gates: Gates = { ...ungated, gaps: [] };
  const prepare = async (): Promise<void> => {
    if (plan.key !== undefined) created.push(...(await provideKey(context, plan.namespace, plan.key)));
    await settings.make();
    for (const role of plan.widen ?? [])
      await context.client
        .update(targetFor(role), role)
        .catch(failedTo(context, `cannot update ${describeObject(role)}`));
  };
  await prepare().catch(async (error: Error) => {
    const left = await takeBack();
    context.signal.throwIfAborted();
    throw new OperationError([error, ...left].map(({ message }) => message).join('\n'), { cause: error });
  });
  try {
    for (const object of plan.create) created.push(await createOne(context, ownedBy(home, object), false));
    if (plan.manifests.some(isAccessBinding) && plan.schedule !== null)
      await untilServed(context, options, plan.schedule);
    if (plan.policy !== null) gates = await readGates(context, options, plan.policy);
  } catch (error) {
    context.signal.throwIfAborted();
    if (!isOnTrial(plan, options)) throw error;
    const lines = [error as Error, gap.Undone({}), ...(await takeBack())].map(({ message }) => message);
    throw new OperationError(lines.join('\n'), { cause: error });
  }
  const unowned = await adopt(context, home, plan.manifests);
  await recordLogChoice(context, options, plan);
  const result = { ...plan, ...(await observe(context, options, plan, gates)), done: true };
  if (result.backup?.state === 'failed' && isOnTrial(plan, options))
    return {
      ...result,
      ...(created.some(({ kind }) => kind === 'DataPolicy') && { ...ungated, policy: null }),
      schedule: null,
      undone: true,
      unprotected: [
        ...result.unprotected,
        gap.Undone({}),
        ...(await takeBack()),
        ...plan.unprotected.filter(({ reason }) => POSSIBLE_CAUSES.includes(reason)),
      ],
    };
  const hasLostLog = result.manifests.some((each) => isSchedule(each) && each.spec.log === undefined);
  const left = hasLostLog ? await settings.undo() : [];
  const switched =
    options.failover !== undefined && plan.policy !== null
      ? await applyFailover(context, options, plan.policy, plan.armsFailover)
      : undefined;
  const gaps = [
    ...result.unprotected,
    ...(switched?.gaps ?? []),
    ...plan.unprotected,
    ...unowned,
    ...left,
    ...(await findings(given, options)),
  ];
  return {
    ...result,
    ...(switched && { failover: switched.failover }),
    unprotected: [...gaps.filter((each) => !isHarmful(each)), ...gaps.filter(isHarmful)],
  };
}
