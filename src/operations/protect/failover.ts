// `protect --failover`: checks that a database can be armed. apply-failover.ts then waits until the operator has armed it.
import type { KubeObject } from '../../schema/object.ts';
import { type Context, OperationError } from '../base/context.ts';
import { type DataPolicy, policySpec } from '../base/data-policy.ts';
import { failoverCondition } from '../base/failover.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { MAX_STANDBYS, standbyOf, standbySetName } from '../base/standby-set.ts';
import { accepts, flagFor } from '../custody/risks.ts';
import type { LeaderReport } from '../databases/standby-driver.ts';
import { type Database, execIn, isReplicated, type PlacedMember, readDatabase } from '../failover/database.ts';
import { findLeader, whyUnsupported } from '../failover/find-leader.ts';
import { about, whyUnarmable, whyUnfit } from '../failover/fitness.ts';
import { type Reach, surveyOf } from '../failover/observe.ts';
import { failover } from '../failover/reasons.ts';
import { standbys } from '../failover/standby-set/reasons.ts';
import { readLeader } from '../failover/standby-set/source.ts';
import { leaderReportIn, type Survey } from '../failover/survey.ts';
import { memberTransport } from '../members/index.ts';
import { DatabaseClient } from '../policy/database-client.ts';
import { PolicyReader, readPolicyOf } from '../policy/reader.ts';
import type { FailoverPlan, ProtectOptions } from './options.ts';

/** With two, the loss of one pauses no commit. */
const DEFAULT_STANDBYS = 2;

/** About as long as the rest of a failover takes. */
const LONG_DELAY_SECONDS = 10;

const probeDelayOf = (container: Container): FailoverPlan['probeDelay'] =>
  (['startupProbe', 'readinessProbe'] as const)
    .map((probe) => ({ probe, seconds: container[probe]?.initialDelaySeconds ?? 0 }))
    .sort((a, b) => b.seconds - a.seconds)
    .find(({ seconds }) => seconds >= LONG_DELAY_SECONDS);

async function planOwnReplicas(reach: Reach, leader: PlacedMember, survey: Survey): Promise<FailoverPlan | Reason> {
  const { context, transport, database } = reach;
  const { identity } = leaderReportIn(survey)!;
  const leftOut = survey.standbys.flatMap((each) => {
    const cause = whyUnfit(each, identity);
    return cause === null ? [] : about(each, cause);
  });
  const fit = survey.standbys.filter((each) => whyUnfit(each, identity) === null).map(({ name }) => name);
  if (fit.length === 0) return failover.NoStandby({ causes: leftOut });
  const waitMs = await database.driver.measureWait(execIn(context, transport, database, leader));
  return { leader: leader.name, standbys: fit, waitMs, leftOut };
}

async function planStandbys(
  reach: Reach,
  member: PlacedMember,
  report: LeaderReport,
  count: number,
): Promise<FailoverPlan | Reason> {
  const leader = await readLeader(reach, member, report);
  if ('reason' in leader) return standbys.StandbysRefused({ member: member.name, cause: leader });
  const set = standbySetName(leader.source.set);
  const ofStandbys = await reach.database.driver.measureWait(leader.exec);
  return {
    leader: member.name,
    standbys: Array.from({ length: count }, (_, ordinal) => `${set}-${ordinal}`),
    waitMs: ofStandbys ?? (await leader.driver.measureFlush(leader.exec)),
    leftOut: [],
    runs: {
      set,
      size: member.claim!.spec.resources?.requests?.storage ?? '',
      isNew: ofStandbys === null,
      ...(leader.rule !== undefined && { addsRule: { file: leader.access.rulesFile, rule: leader.rule } }),
    },
  };
}

async function planFailover(
  context: Context,
  database: Database,
  { standbys: asked }: ProtectOptions,
): Promise<FailoverPlan | Reason> {
  const { policy } = database;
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
  const isSingle = database.members.every((each) => each === leader || standbyOf(each.set) !== undefined);
  if (!isSingle && asked) return standbys.NotSingleServer({});
  const count = asked ?? (policy.spec.failover?.standbys || (isSingle ? DEFAULT_STANDBYS : 0));
  const plan = await (count > 0 ? planStandbys(reach, leader, report, count) : planOwnReplicas(reach, leader, survey));
  const probeDelay = probeDelayOf(leader.container!);
  return 'reason' in plan || probeDelay === undefined ? plan : { ...plan, probeDelay };
}

/** What a standby never has. A failover after a mere partition would lose it, although no server had crashed. */
async function lossInFailover(
  context: Context,
  policy: DataPolicy,
  set: StatefulSet,
  leader: string,
): Promise<string | undefined> {
  const { client, clock } = context;
  const reader = new PolicyReader({ client, clock, asUser: true });
  const target = await reader.at(policy, [set as KubeObject]);
  const transport = memberTransport(client, clock, undefined, context);
  return new DatabaseClient({ client, clock, transport }).lossInSwitchover(target, leader);
}

/** @throws OperationError if the end of failover would let a leader serve that has lost data */
async function checkNotSilenced({ client, clock }: Context, options: ProtectOptions): Promise<void> {
  const policy = await readPolicyOf(client, options.namespace, options.name);
  const { reason, message } = failoverCondition(policy?.status ?? {}, clock.now()) ?? {};
  if (reason === 'LeaderSilenced' && !accepts(options, 'lost-commits'))
    throw new OperationError(`${message}. To go on with the leader's present data, pass ${flagFor('lost-commits')}`);
}

/**
 * Changes no data. The measurement adds a few empty records to the log.
 * @throws OperationError if the database cannot be armed
 */
export async function checkFailover(
  context: Context,
  options: ProtectOptions,
  set: StatefulSet,
  policy: KubeObject | undefined,
): Promise<FailoverPlan | undefined> {
  const { failover: enabled, standbys: count } = options;
  if (count !== undefined && !enabled) throw new OperationError('--standbys needs --failover');
  if (count !== undefined && !(Number.isInteger(count) && count >= 0 && count <= MAX_STANDBYS))
    throw new OperationError(`--standbys must be a whole number from 0 to ${MAX_STANDBYS}`);
  if (enabled === false) await checkNotSilenced(context, options);
  if (!enabled) return undefined;
  if (policy === undefined)
    throw new OperationError('failover needs a PostgreSQL StatefulSet that no other operator controls');
  const plan = await planFailover(context, await readDatabase(context, policy, set), options);
  if ('reason' in plan) throw new OperationError(`it cannot fail over: ${plan.message}`);
  const isNew = !policySpec(policy).failsOver;
  const loss = isNew && !accepts(options, 'volatile-data') && (await lossInFailover(context, policy, set, plan.leader));
  if (loss) throw new OperationError(loss);
  return plan;
}

/** The DataPolicy's field `failover`, as the options and the plan want it. */
export const failoverField = ({ failover: enabled }: ProtectOptions, plan: FailoverPlan | undefined): object => ({
  enabled,
  ...(plan?.runs && { standbys: plan.standbys.length }),
});
