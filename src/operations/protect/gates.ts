import { STATEFUL_SETS } from '../../client/resources.ts';
import { type Context, OperationError } from '../base/context.ts';
import { DATA_POLICIES, type DataPolicy, policySpec, type StatusCondition } from '../base/data-policy.ts';
import type { Reason } from '../base/reason.ts';
import { waitUntil } from '../changes/wait.ts';
import { hasBuiltInControllers } from '../operator/install/installation.ts';
import { probeWebhook } from '../operator/probe.ts';
import { onlyClientsAffected } from '../policy/client-trouble.ts';
import { isPartitionManaged } from '../policy/partition.ts';
import type { ProtectOptions, ProtectResult } from './options.ts';
import { gap } from './reasons.ts';

const TIMEOUT_MS = 120_000;
const HEALTH_TIMEOUT_MS = 30_000;

export type Gates = Pick<ProtectResult, 'gatesRollouts' | 'gatesDrains'> & { readonly gaps: readonly Reason[] };

/**
 * Why rollouts are not protected yet. Null once the policy controls the partition.
 * @throws OperationError if no controller acts on the policy
 */
async function whyUngated(context: Context, options: ProtectOptions, own: string): Promise<string | null> {
  const { client } = context;
  const { namespace, name } = options;
  const timeoutMs = Math.min(TIMEOUT_MS, options.timeoutMs ?? TIMEOUT_MS);
  let why: string | null = null;
  await waitUntil({ context, options: { timeoutMs } }, 'the DataPolicy is in effect', async () => {
    const policy = await client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, own);
    const set = await client.get({ ...STATEFUL_SETS, namespace }, name);
    if (policy.status?.phase === undefined || policy.status.observedGeneration === -1)
      return 'no operator has seen it. Check "perdure operator status"';
    const guarded = policy.status.conditions?.find(({ type }) => type === 'Guarded');
    if (guarded !== undefined && guarded.reason !== 'WebhookMissing') return guarded.message;
    if (policySpec(policy).paused) why = `DataPolicy ${own} is paused`;
    else if (set.spec.updateStrategy?.type === 'OnDelete') why = 'the update strategy is OnDelete';
    else if (!isPartitionManaged(set)) return `the operator has not set the partition (${policy.status.message})`;
    return null;
  });
  return why;
}

/**
 * Waits for the policy to report the database's health, because a new policy needs a moment for its first query.
 * Returns an empty list only if the database was found healthy, apart from what only its clients meet.
 */
async function healthGaps(context: Context, options: ProtectOptions, own: string): Promise<readonly Reason[]> {
  const timeoutMs = Math.min(HEALTH_TIMEOUT_MS, options.timeoutMs ?? HEALTH_TIMEOUT_MS);
  let healthy: StatusCondition | undefined;
  let isSafe = false;
  const why = (): string => healthy?.message ?? 'the operator has not queried the members';
  await waitUntil({ context, options: { timeoutMs } }, "the database's health is known", async () => {
    const { status } = await context.client.get<DataPolicy>({ ...DATA_POLICIES, namespace: options.namespace }, own);
    healthy = status?.conditions?.find(({ type }) => type === 'Healthy');
    isSafe = healthy?.status === 'True' || onlyClientsAffected(status);
    return healthy === undefined || healthy.status === 'Unknown' ? why() : null;
  }).catch((error: unknown) => {
    context.signal.throwIfAborted();
    if (!(error instanceof OperationError)) throw error;
  });
  if (isSafe) return [];
  return [(healthy?.status === 'False' ? gap.DatabaseUnhealthy : gap.HealthUnknown)({ why: why() })];
}

/** Reads the database's health again if it was unknown. A member that was slow at first may have answered since. */
export async function withLaterHealth(
  context: Context,
  options: ProtectOptions,
  policy: string,
  gaps: readonly Reason[],
): Promise<readonly Reason[]> {
  const known = gaps.filter(({ reason }) => reason !== 'HealthUnknown');
  return known.length === gaps.length ? gaps : [...(await healthGaps(context, options, policy)), ...known];
}

/**
 * Waits until the DataPolicy `policy` is in effect, and finds out which disruptions it checks.
 * @throws OperationError
 */
export async function readGates(context: Context, options: ProtectOptions, policy: string): Promise<Gates> {
  const { client, report } = context;
  report({ kind: 'step', step: 'policy', description: `wait until DataPolicy ${policy} is in effect` });
  const why = await whyUngated(context, options, policy).catch((error: unknown) => {
    if (!(error instanceof OperationError)) throw error;
    throw new OperationError(`the command ${error.message}`, { cause: error });
  });
  const webhook = (await hasBuiltInControllers(client)) ? null : await probeWebhook(client, options.namespace);
  const unguarded = webhook === null || webhook.state === 'answers' ? [] : [gap.DrainsUngated({ why: webhook.why })];
  const unhealthy = await healthGaps(context, options, policy);
  return {
    ...{ gatesRollouts: why === null, gatesDrains: unguarded.length === 0 },
    gaps: [...unhealthy, ...(why === null ? [] : [gap.RolloutsUngated({ why })]), ...unguarded],
  };
}
