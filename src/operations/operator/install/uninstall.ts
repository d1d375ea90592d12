import { parseTime } from '../../../base/time.ts';
import type { Target } from '../../../client/client.ts';
import { CONFIG_MAPS, PODS, SECRETS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { BACKUP_SCHEDULES } from '../../base/backup-schedule.ts';
import {
  type Context,
  contextOf,
  failedTo,
  lending,
  type OperationContext,
  OperationError,
} from '../../base/context.ts';
import { DATA_POLICIES, type StatusCondition } from '../../base/data-policy.ts';
import { isDone } from '../../base/facts/pod-facts.ts';
import { isReadiness, readinessConditions } from '../../base/readiness.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { HOLD_FINALIZER } from '../../base/set-identity.ts';
import { STANDBYS } from '../../base/standby.ts';
import { waitUntil } from '../../changes/wait.ts';
import { disarmAll } from '../../failover/disarm.ts';
import { unfinished } from '../../growth/recreate.ts';
import { RECREATING } from '../../growth/settings.ts';
import { WEBHOOK } from '../configuration.ts';
import { SECRET } from '../keys.ts';
import { releaseSets } from '../release.ts';
import { readInstallation, refuseForeign } from './installation.ts';
import { deleteObject, listOwned } from './owned.ts';
import { operatorPods } from './status.ts';
import { planUninstall, refuseUngated, type UninstallFacts, type UninstallPlan } from './uninstall-plan.ts';

export interface UninstallOptions {
  /** Return the plan, and change nothing. */
  readonly dryRun?: boolean | undefined;
  /** Called before the first change; false cancels. Default: continue. */
  readonly confirm?: ((plan: UninstallPlan) => Promise<boolean>) | undefined;
  /** Also uninstall during a rollout or scale-down, which then continues without gates. */
  readonly acceptRisks?: boolean | undefined;
  readonly timeoutMs?: number | undefined;
}

export interface UninstallResult extends UninstallPlan {
  readonly done: boolean;
}

async function readFacts(context: Context, namespace: string): Promise<UninstallFacts> {
  const { client } = context;
  const all = async (target: Target, labelSelector = ''): Promise<readonly KubeObject[]> =>
    (await client.list<KubeObject>(target, { labelSelector }).catch(nullIfMissing))?.items ?? [];
  const [sets, policies, schedules, members, recreating, secret] = await Promise.all([
    ...([all(STATEFUL_SETS), all(DATA_POLICIES), all(BACKUP_SCHEDULES)] as const),
    all(PODS, 'statefulset.kubernetes.io/pod-name'),
    unfinished({ ...context, home: namespace }),
    client.get({ ...SECRETS, namespace }, SECRET).catch(nullIfMissing),
  ]);
  const heldPods = members.filter(({ metadata }) => metadata.finalizers?.includes(HOLD_FINALIZER));
  const hasOwnCertificate = secret !== null && secret.data?.['ca.key'] === undefined;
  return { namespace, sets, policies, schedules, recreating, heldPods, hasOwnCertificate };
}

/**
 * Waits until the operator's pods have stopped. A pod on a dead node is never removed, so any pod that is past its
 * grace period counts as stopped. If such a pod still runs, it does no harm: its permissions are already revoked.
 */
const untilStopped = (context: Context, options: UninstallOptions, namespace: string): Promise<void> =>
  waitUntil({ context, options }, 'the operator has stopped', async () => {
    const running = (await operatorPods(context.client, namespace)).find(
      (pod) => !isDone(pod) && !(parseTime(pod.metadata.deletionTimestamp) < context.clock.now()),
    );
    return running === undefined ? null : `pod ${running.metadata.name} is shutting down`;
  });

/**
 * Sets the readiness of all DataPolicies, BackupSchedules and Standbys to unknown. With no operator left to update their status,
 * Argo CD and Flux would otherwise keep showing them as healthy.
 */
async function markUnobserved({ client, clock }: Context, { policies, schedules }: UninstallFacts): Promise<void> {
  const standbys = (await client.list<KubeObject>(STANDBYS).catch(nullIfMissing))?.items ?? [];
  const readiness = { state: 'unknown', reason: 'OperatorUninstalled', message: 'no operator is installed' } as const;
  const kinds = [
    [DATA_POLICIES, policies],
    [BACKUP_SCHEDULES, schedules],
    [STANDBYS, standbys],
  ] as const;
  for (const [kind, objects] of kinds)
    for (const {
      metadata: { namespace = '', name = '' },
      status,
    } of objects) {
      const before: readonly StatusCondition[] = status?.conditions ?? [];
      const conditions = [
        ...before.filter((each) => !isReadiness(each)),
        ...readinessConditions(readiness, before, clock.now()),
      ];
      await client
        .patch({ ...kind, namespace }, name, 'merge', { status: { observedGeneration: -1, conditions } }, 'status')
        .catch(nullIfMissing);
    }
}

/**
 * Removes an operator that `installOperator` installed, and hands control of rollouts back to Kubernetes. CRDs, custom
 * resources and namespaces are kept. Returns null if there is no operator.
 *
 * Uninstalling during a rollout requires `acceptRisks`. To finish an interrupted uninstall, call this function again.
 * @throws OperationError
 */
export async function uninstallOperator(
  options: UninstallOptions,
  given: OperationContext,
): Promise<UninstallResult | null> {
  const context = contextOf(given);
  const { client, signal, report } = context;
  const unreadable = failedTo(context, 'cannot query the cluster');
  const installation = await readInstallation(client).catch(unreadable);
  refuseForeign(installation, 'uninstall');
  if (installation.by !== 'perdure') return null;
  const { namespace } = installation;
  const [facts, objects] = await Promise.all([readFacts(context, namespace), listOwned(client)]).catch(unreadable);
  const plan = planUninstall(facts);
  if (options.dryRun) return { ...plan, done: false };
  if (!options.acceptRisks) refuseUngated(plan, 'nothing was changed');
  if (options.confirm !== undefined && !(await options.confirm(plan)))
    throw new OperationError('cancelled; nothing was changed');

  const record = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name: WEBHOOK } };
  const rest = objects.filter(({ kind, metadata }) => kind !== record.kind || metadata.name !== WEBHOOK);
  report({ kind: 'step', step: 'stop', description: 'remove the webhooks, and stop the operator' });
  for (const object of rest) await deleteObject(context, object);
  // A running operator would raise the StatefulSets' partitions again, so wait for it to stop before resetting them.
  await untilStopped(context, options, namespace);
  const last = await readFacts(context, namespace);
  await markUnobserved(context, last);
  if (!options.acceptRisks) refuseUngated(planUninstall(last), 'the operator is stopped, and its partitions are kept');
  await disarmAll(lending(context));
  await releaseSets({ client, signal, onProgress: report, evenIfRollingOut: options.acceptRisks === true });
  if (!last.hasOwnCertificate) await client.delete({ ...SECRETS, namespace }, SECRET).catch(nullIfMissing);
  if (last.recreating.size === 0) await client.delete({ ...CONFIG_MAPS, namespace }, RECREATING).catch(nullIfMissing);
  await deleteObject(context, record);
  return { ...planUninstall(last), done: true };
}
