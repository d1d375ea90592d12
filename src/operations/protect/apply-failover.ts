// Turns a DataPolicy's failover on or off, and waits until the operator has done that.
import { STATEFUL_SETS } from '../../client/resources.ts';
import { type Context, OperationError } from '../base/context.ts';
import { DATA_POLICIES, type DataPolicy, policySpec } from '../base/data-policy.ts';
import { failoverCondition, isMarkedForFailover } from '../base/failover.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import type { Reason } from '../base/reason.ts';
import { STANDBYS_READY, standbyOf, standbySetName } from '../base/standby-set.ts';
import { listed } from '../base/text.ts';
import { waitUntil } from '../changes/wait.ts';
import { claimsIn } from '../custody/swap/rebind.ts';
import { nameOf } from '../workload/objects.ts';
import { failoverField } from './failover.ts';
import type { FailoverOutcome, FailoverPlan, ProtectOptions } from './options.ts';
import { gap } from './reasons.ts';

/** How long nothing may be seen to move. A standby that copies the database moves. */
const STALL_MS = 120_000;
/** How long a database that can fail over waits for a further standby that has no node. */
const PLACEMENT_MS = 20_000;
const TIMEOUT_MS = 60 * 60_000;

interface Applied {
  readonly failover: FailoverOutcome;
  readonly gaps: readonly Reason[];
}

const standbySetOf = ({ client }: Context, { namespace, name }: ProtectOptions): Promise<StatefulSet | null> =>
  client.get<StatefulSet>({ ...STATEFUL_SETS, namespace }, standbySetName(name)).catch(nullIfMissing);

async function readArming(context: Context, options: ProtectOptions, name: string, plan: FailoverPlan) {
  const policy = await context.client.get<DataPolicy>({ ...DATA_POLICIES, namespace: options.namespace }, name);
  const { status = {} } = policy;
  const { standbys: count } = policySpec(policy);
  const condition = failoverCondition(status, context.clock.now());
  const ofStandbys = status.conditions?.find(({ type }) => type === STANDBYS_READY);
  const areUp = count === 0 || (await standbySetOf(context, options))?.status.readyReplicas === count;
  // Commits wait for no more than two if those are outside the leader's zone.
  const isRecorded = (status.failover?.standbys.length ?? 0) >= Math.min(plan.standbys.length, 2);
  const lack = areUp || ofStandbys?.status !== 'False' ? undefined : ofStandbys;
  return {
    canFailOver: condition?.status === 'True',
    isWhole: areUp && isRecorded,
    isUnhealthy: status.conditions?.some((each) => each.type === 'Healthy' && each.status === 'False') === true,
    message: condition?.message ?? 'no operator has checked it',
    lack,
  };
}

async function untilArmed(
  context: Context,
  options: ProtectOptions,
  policy: string,
  plan: FailoverPlan,
): Promise<Applied> {
  const { clock } = context;
  let movedAt = clock.monotonic();
  let seen = await readArming(context, options, policy, plan);
  await waitUntil(
    { context, options: { timeoutMs: options.timeoutMs ?? TIMEOUT_MS } },
    'a standby can take over',
    async () => {
      seen = await readArming(context, options, policy, plan);
      const { canFailOver, isWhole, message, lack } = seen;
      if (lack?.reason === 'StandbyStarting') movedAt = clock.monotonic();
      const limitMs = canFailOver && lack?.reason === 'StandbyUnschedulable' ? PLACEMENT_MS : STALL_MS;
      const hasStalled = clock.monotonic() - movedAt > limitMs;
      // Arming reconnects the standbys, and the policy's last look may have caught them in between.
      const awaitsHealth = seen.isUnhealthy && clock.monotonic() - movedAt < PLACEMENT_MS;
      if (canFailOver && ((isWhole && !awaitsHealth) || hasStalled)) return null;
      const why = lack?.message ?? (canFailOver ? 'the standbys are catching up' : message);
      if (hasStalled) throw new OperationError(why);
      return why;
    },
  );
  const gaps = seen.isWhole ? [] : [gap.NoFailover({ why: seen.lack?.message ?? 'not every standby has caught up' })];
  return { failover: { state: 'armed', message: seen.message }, gaps };
}

async function untilOff(context: Context, options: ProtectOptions): Promise<Applied> {
  const { namespace, name, timeoutMs = STALL_MS } = options;
  await waitUntil({ context, options: { timeoutMs } }, 'failover is off', async () => {
    if (isMarkedForFailover(await context.client.get({ ...STATEFUL_SETS, namespace }, name)))
      return 'the operator has not reached every member';
    const standbys = await standbySetOf(context, options);
    return standbys !== null && standbyOf(standbys) === name ? 'the standbys are stopping' : null;
  });
  const isOfStandbys = (claim: PersistentVolumeClaim): boolean => standbyOf(claim) === name;
  const claims = (await claimsIn(context, namespace)).filter(isOfStandbys).map(nameOf);
  const left =
    claims.length === 0 ? '' : `. The standbys' claims stay until you delete them: ${listed(claims, claims.length)}`;
  return { failover: { state: 'off', message: `commits no longer wait for a standby${left}` }, gaps: [] };
}

/** A timeout is an outcome, not an error. */
export async function applyFailover(
  context: Context,
  options: ProtectOptions,
  policy: string,
  plan: FailoverPlan | undefined,
): Promise<Applied> {
  const { namespace, failover: enabled } = options;
  const description = `wait until ${enabled ? 'a standby can take over' : 'commits no longer wait for a standby'}`;
  context.report({ kind: 'step', step: 'failover', description });
  const spec = { failover: { standbys: null, ...failoverField(options, plan) } };
  await context.client.patch({ ...DATA_POLICIES, namespace }, policy, 'merge', { spec });
  return (plan ? untilArmed(context, options, policy, plan) : untilOff(context, options)).catch((error: unknown) => {
    context.signal.throwIfAborted();
    if (!(error instanceof OperationError)) throw error;
    return { failover: { state: 'unknown', message: error.message }, gaps: [gap.NoFailover({ why: error.message })] };
  });
}
