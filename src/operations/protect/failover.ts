// `protect --failover`: checks that a database can be armed, and waits until the operator has armed it.
import { STATEFUL_SETS } from '../../client/resources.ts';
import { type Context, OperationError } from '../base/context.ts';
import { DATA_POLICIES, type DataPolicy } from '../base/data-policy.ts';
import { failoverCondition, isMarkedForFailover } from '../base/failover.ts';
import type { Reason } from '../base/reason.ts';
import { waitUntil } from '../changes/wait.ts';
import { execIn, isReplicated, readDatabase } from '../failover/database.ts';
import { findLeader, whyUnsupported } from '../failover/find-leader.ts';
import { about, whyUnarmable, whyUnfit } from '../failover/fitness.ts';
import { surveyOf } from '../failover/observe.ts';
import { failover } from '../failover/reasons.ts';
import { leaderReportIn } from '../failover/survey.ts';
import { memberTransport } from '../members/index.ts';
import type { FailoverOutcome, FailoverPlan, ProtectOptions } from './options.ts';
import { gap } from './reasons.ts';

const TIMEOUT_MS = 120_000;

/** Changes no data. The measurement adds a few empty records to the log. */
export async function planFailover(context: Context, policy: DataPolicy): Promise<FailoverPlan | Reason> {
  const database = await readDatabase(context, policy);
  if (!isReplicated(database)) return whyUnsupported(database);
  const transport = memberTransport(context.client, context.clock, undefined, context);
  const reach = { context, transport, database };
  const leader = await findLeader(reach);
  if ('reason' in leader) return leader;
  const survey = await surveyOf(reach, leader, { port: undefined, operation: undefined });
  const report = leaderReportIn(survey);
  if (report === undefined)
    return failover.LeaderUnknown({ member: leader.name, error: survey.leader.silence?.error ?? 'it does not lead' });
  const obstacle = whyUnarmable(report, survey);
  if (obstacle !== null) return about(survey.leader, obstacle);
  const unfit = survey.standbys.flatMap((each) => {
    const cause = whyUnfit(each, report.identity);
    return cause === null ? [] : about(each, cause);
  });
  const standbys = survey.standbys.filter((each) => whyUnfit(each, report.identity) === null).map(({ name }) => name);
  if (standbys.length === 0) return failover.NoStandby({ causes: unfit });
  const waitMs = await database.driver.measureWait(execIn(context, transport, database, leader));
  return { leader: leader.name, standbys, waitMs, leftOut: unfit };
}

/** Sets the policy's field, and waits for the operator. A timeout is an outcome, not an error. */
export async function applyFailover(
  context: Context,
  options: ProtectOptions,
  policy: string,
): Promise<{ readonly failover: FailoverOutcome; readonly gaps: readonly Reason[] }> {
  const { client, clock, report } = context;
  const { namespace, name, failover: enabled } = options;
  const policies = { ...DATA_POLICIES, namespace };
  const description = enabled
    ? 'wait until a standby can take over'
    : 'wait until commits no longer wait for a standby';
  report({ kind: 'step', step: 'failover', description });
  await client.patch(policies, policy, 'merge', { spec: { failover: { enabled } } });
  let message = 'commits no longer wait for a standby';
  const whyUnarmed = async (): Promise<string | null> => {
    const { status = {} } = await client.get<DataPolicy>(policies, policy);
    const condition = failoverCondition(status, clock.now());
    message = condition?.message ?? 'no operator has checked it';
    return condition?.status === 'True' ? null : message;
  };
  const whyArmed = async (): Promise<string | null> =>
    isMarkedForFailover(await client.get({ ...STATEFUL_SETS, namespace }, name))
      ? 'the operator has not reached every member'
      : null;
  const timeoutMs = Math.min(TIMEOUT_MS, options.timeoutMs ?? TIMEOUT_MS);
  try {
    const what = enabled ? 'a standby can take over' : 'failover is off';
    await waitUntil({ context, options: { timeoutMs } }, what, enabled ? whyUnarmed : whyArmed);
    return { failover: { state: enabled ? 'armed' : 'off', message }, gaps: [] };
  } catch (error) {
    context.signal.throwIfAborted();
    if (!(error instanceof OperationError)) throw error;
    return { failover: { state: 'unknown', message: error.message }, gaps: [gap.NoFailover({ why: error.message })] };
  }
}
