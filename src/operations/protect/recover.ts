import { backupLog } from '../backup/backup-log.ts';
import { planRestore, type RestorePlan, restore } from '../backup/restore/restore.ts';
import type { RestoreResult } from '../backup/restore/result.ts';
import type { Site } from '../backup/standby/session.ts';
import { type Context, contextOf, failedTo, lending, type OperationContext } from '../base/context.ts';
import { DATA_POLICIES, type DataPolicy } from '../base/data-policy.ts';
import { nullIfMissing } from '../base/reads.ts';
import { waitUntil } from '../changes/wait.ts';
import { accepting } from '../custody/risks.ts';
import { onlyClientsAffected } from '../policy/client-trouble.ts';
import { relatedSets } from '../workload/database.ts';
import { resourceOf } from '../workload/workload.ts';
import type { Order, ProtectResult } from './options.ts';
import { protect } from './protect.ts';
import { readExisting, targetFor } from './read.ts';
import { planRecovery, type RecoverOptions, type RecoveryPlan, type ServingHook } from './recovery-plan.ts';
import { jobAccessOf } from './standby/find.ts';
import { checkPromotion, findStandby, PROMOTION_STEPS, promoteStandby } from './standby/take-over.ts';
import { succeedSource, TAKE_OVER } from './succeed.ts';

const SETTLE_MS = 15 * 60_000;

export interface RecoverResult {
  /** Null if an earlier call restored the workload. */
  readonly restored: RestoreResult | null;
  readonly protection: ProtectResult;
  readonly warnings: readonly string[];
}

/** A restore ends while replicas are still copying. If they never finish, backups start anyway, and the result says so. */
async function untilSettled(context: Context, { namespace, name, kind }: Order): Promise<void> {
  const { client } = context;
  context.report({ kind: 'step', step: 'members', description: 'wait for all members' });
  await waitUntil({ context, options: { timeoutMs: SETTLE_MS } }, 'the database is healthy', async () => {
    const { spec, status } = await client.get({ ...resourceOf({ kind }), namespace }, name);
    if ((status?.readyReplicas ?? 0) < spec.replicas) return 'a member is not Ready';
    const policy = await client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, name).catch(nullIfMissing);
    // Replicas in another StatefulSet may have been waiting for the database, and start only after a back-off.
    const related = kind === 'Deployment' ? [] : await relatedSets(context, namespace, name);
    const starting = related.find((each) => (each.status?.readyReplicas ?? 0) < (each.spec.replicas ?? 1));
    if (starting !== undefined) return `a member of sts/${starting.metadata.name} is not Ready`;
    const healthy = policy?.status?.conditions?.find(({ type }) => type === 'Healthy');
    const isUnsettled = healthy?.status === 'False' || (related.length > 0 && healthy?.status === 'Unknown');
    return isUnsettled && !onlyClientsAffected(policy?.status) ? healthy.message : null;
  }).catch(() => context.signal.throwIfAborted());
}

async function protectAgain(context: Context, plan: RecoveryPlan, given: OperationContext): Promise<ProtectResult> {
  const { stored, order, secrets, access } = plan;
  // The restored DataPolicy must not wait for the source's silence, which takes minutes.
  for (const binding of access)
    if ((await readExisting(context, binding)) === null)
      await context.client.create(targetFor(binding), binding, { fieldManager: 'perdure-protect' });
  await untilSettled(context, order);
  await succeedSource(context, plan);
  for (const secret of secrets) {
    // The restore has brought the Secret back if the pods use it too.
    if ((await readExisting(context, secret)) !== null) continue;
    const description = `create Secret ${secret.metadata.name} with this command's ${Object.keys(secret.stringData as object).join(', ')}`;
    context.report({ kind: 'step', step: 'secret', description });
    await context.client.create(targetFor(secret), secret, { fieldManager: 'perdure-protect' });
  }
  // The first Job may need the store's claim on another node, or its pod's place in a quota.
  await stored.store.unmount?.();
  // The store may be suffering from the same outage, and backups must resume when it is back.
  const kept: Order = { ...order, keepsFailed: true };
  return protect(kept, given);
}

export const servingHook =
  (context: Context, { onServing }: ServingHook) =>
  async (): Promise<void> => {
    if (onServing === undefined) return;
    context.report({ kind: 'step', step: 'hook', description: 'run the hook' });
    await onServing().catch(({ message }: Error) =>
      context.harm('locked-out', `the database serves, but its hook failed, so clients may not find it: ${message}`),
    );
  };

/** A promoted standby has made its claim, so its source needs no watching. */
export async function protectPromoted(
  context: Context,
  { silence: _, ...plan }: RecoveryPlan,
  { store, keyFile }: Site,
  given: OperationContext,
): Promise<ProtectResult> {
  const { namespace, name } = plan.order;
  // Its first checkpoint may remove the log with which the former leader follows it. The schedule reports any failure.
  await backupLog({ namespace, name, store, keyFile, measure: false }, { ...given, onProgress: undefined }).catch(() =>
    context.signal.throwIfAborted(),
  );
  return protectAgain(context, plan, given);
}

async function planWithStandby(context: Context, options: RecoverOptions) {
  const standby = await findStandby(context, options);
  if (standby === undefined) return { plan: await planRecovery(context, options) };
  const { storageClass = standby.standby.spec.storageClass } = options;
  const found = { stored: standby.base, choice: {}, jobAccess: await jobAccessOf(context, standby.standby) };
  return { standby, plan: await planRecovery(context, { ...options, storageClass }, found) };
}

/** The steps that `recover` would take. Changes nothing. @throws OperationError if it would be refused */
export async function planRecover(options: RecoverOptions, given: OperationContext): Promise<RestorePlan> {
  const context = accepting(contextOf(given), options);
  const { standby, plan: recovery } = await planWithStandby(context, options);
  const { stored, choice, order, secrets, access, silence, isRestored } = recovery;
  if (standby !== undefined) await checkPromotion(context, standby);
  const loadsNothing = { path: stored.address, namespace: order.namespace, notRestored: [], warnings: [] };
  const plan =
    isRestored || standby
      ? { ...loadsNothing, resumes: isRestored, steps: standby ? PROMOTION_STEPS : [] }
      : await planRestore({ ...options, ...choice }, given);
  const steps = [
    ...access.map(() => ({ name: 'operator', description: `let the operator into namespace ${order.namespace}` })),
    ...(silence && !standby
      ? [{ name: 'source', description: 'confirm that the source no longer writes to the store' }, TAKE_OVER]
      : []),
    ...secrets.map(({ metadata }) => ({ name: 'secret', description: `create Secret ${metadata.name}` })),
    {
      name: 'protect',
      description: `protect it, and take and test a backup${order.store ? ` in ${order.store}` : ''}`,
    },
  ];
  return { ...plan, steps: [...plan.steps, ...steps], warnings: [...context.warnings, ...plan.warnings] };
}

/**
 * Restores a lost workload, or promotes its standby, and protects it with the schedule that its backup records. As with `protect`, the promise
 * resolves even if the new backup fails, so check `protection.backup.state`.
 * @example await recover({ backup: 's3://backups/shop/db', keyFile: 'key.txt' }, { client });
 * @throws OperationError; CheckFailed if the restored data is wrong
 */
export async function recover(options: RecoverOptions, given: OperationContext): Promise<RecoverResult> {
  const context = accepting(contextOf(given, options), options);
  const { standby, plan } = await planWithStandby(context, options).catch(failedTo(context, 'nothing was changed'));
  const subject = `${plan.order.namespace}/${plan.order.name}`;
  if (standby !== undefined) {
    const restored = await promoteStandby(lending(context), standby, plan, servingHook(context, options));
    const protection = await protectPromoted(context, plan, standby, given).catch(
      failedTo(context, `${restored.text}.\nIt is not protected`),
    );
    return { restored, protection, warnings: context.warnings };
  }
  if (plan.isRestored)
    context.warn(
      'next-step',
      `${subject} was restored earlier, so its data stays as it is. To replace that, pass --in-place without --protect`,
    );
  const restored = plan.isRestored ? null : await restore({ ...options, ...plan.choice, scheduleFollows: true }, given);
  await servingHook(context, options)();
  const protection = await protectAgain(context, plan, given).catch(
    failedTo(context, `${restored?.text ?? `${subject} is restored`}.\nIt is not protected`),
  );
  return { restored, protection, warnings: [...context.warnings, ...(restored?.warnings ?? [])] };
}
