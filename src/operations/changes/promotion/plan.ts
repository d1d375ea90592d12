// Plans `perdure switchover` for a database that its DataPolicy can fail over.
import type { DataPolicy } from '../../base/data-policy.ts';
import { noted } from '../../base/warning.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import { isReplicated, memberNamed, readDatabase } from '../../failover/database.ts';
import { about, whyCannotFence, whyUnfit } from '../../failover/fitness.ts';
import { troubleOfData } from '../../failover/lost-data.ts';
import { surveyOf } from '../../failover/observe.ts';
import { failover } from '../../failover/reasons.ts';
import { leaderReportIn, waitsAsRecorded } from '../../failover/survey.ts';
import { whyNoFailover } from '../../failover/verdict.ts';
import { readPolicyOf } from '../../policy/reader.ts';
import { nameOf } from '../../workload/objects.ts';
import { type Run, refuse, type Work } from '../change.ts';
import { untilHealthy } from '../gate/restart.ts';
import { databaseOf, type View } from '../gate/view.ts';
import { waitUntil } from '../wait.ts';
import { candidatesFor, needsOfPromotion, type Order, promote, whyNoNewLeader } from './begin.ts';
import { execOn, messageOf, QUERY_MS, transportOf } from './members.ts';

function memberFor({ standbys }: Order['survey'], to: string, leader: string): string {
  if (to === leader)
    refuse(`${leader} is the leader already, and stays so. Name the standby whose volume it should get`);
  const named = standbys.filter(({ name }) => name === to || name.endsWith(`-${to}`));
  return named.length === 1 ? named[0]!.name : refuse(`${to} is not one of its standbys`);
}

/** @throws OperationError if no standby can take over now */
async function orderFor(run: Run, to: string | undefined): Promise<Order> {
  const { context, options } = run;
  const policy = await readPolicyOf(context.client, options.namespace, options.name);
  const record = policy?.status?.failover;
  const database = policy && (await readDatabase(context, policy));
  if (!record || !database || !isReplicated(database))
    refuse(`failover is not armed yet. See: perdure why sts/${options.name} -n ${options.namespace}`);
  const leader = memberNamed(database, record.leader);
  if (leader === undefined) refuse(failover.DatabaseStopped({}).message);
  if (nameOf(leader.set) !== options.name) refuse(`the leader is in sts/${nameOf(leader.set)}. Name that StatefulSet`);
  const reach = { context, transport: transportOf(run), database };
  const survey = await surveyOf(reach, leader, { port: record.port, operation: undefined, isPatient: true });
  const report = leaderReportIn(survey);
  const isPlanned = report?.identity === record.identity && troubleOfData(survey, record) === undefined;
  const doubt = isPlanned ? whyCannotFence(survey, record) : whyNoFailover(survey, record, context.clock.now());
  const isForced = doubt !== null && !isPlanned && accepts(options, 'lost-commits');
  if (doubt !== null && !isForced)
    refuse(
      isPlanned || doubt.reason === 'StandbysOverwritten'
        ? doubt.message
        : `${doubt.message}. To promote the furthest standby anyway, and lose any commits that it lacks, pass ${flagFor('lost-commits')}`,
    );
  // The operator may not have seen yet that the wait has changed.
  if (isPlanned && !waitsAsRecorded(report, record)) refuse(failover.NotArmed({}).message);
  if (isPlanned && report.obstacle !== null) refuse(about(survey.leader, report.obstacle).message);
  const wanted = to === undefined ? undefined : memberFor(survey, to, record.leader);
  const reason = `${record.leader} was replaced by a standby`;
  const order = { database, survey, record, reason, isPlanned, isForced, to: wanted };
  if (candidatesFor(order).length === 0) {
    const causes = survey.standbys
      .filter(({ name }) => name === (wanted ?? name))
      .map((each) => about(each, whyUnfit(each, record.identity) ?? failover.NotArmed({})));
    refuse(failover.NoStandby({ causes }).message);
  }
  const obstacle = await whyNoNewLeader(context, leader);
  return obstacle === undefined ? order : refuse(obstacle);
}

/** For a standby in another StatefulSet, whose health a change does not read. */
function untilFollowing(run: Run, policy: DataPolicy, name: string): Promise<void> {
  return waitUntil(run, `${name} follows the leader`, async () => {
    const database = await readDatabase(run.context, policy);
    if (!isReplicated(database) || memberNamed(database, name) === undefined) return null;
    const report = await database.driver.report(execOn(run, database, name, QUERY_MS)).catch(messageOf);
    if (typeof report === 'string') return `${name}: ${report}`;
    return report.role === 'follower' && report.isStreaming ? null : `${name} does not follow the leader yet`;
  });
}

async function carryOut(run: Run, to: string | undefined, planned: Order): Promise<void> {
  const first = await orderFor(run, to);
  // While one query timed out, the leader may have come back, perhaps with other data.
  const order = planned.isPlanned && !first.isPlanned ? await orderFor(run, to) : first;
  // A leader that has been lost since the plan is still replaced, because the lock keeps the operator from it.
  const hasChanged = order.isPlanned ? !planned.isPlanned : order.isForced !== planned.isForced;
  if (hasChanged) refuse(`the state of ${order.record.leader} has changed. Run this again`);
  const successor = await promote(run, order);
  if (!order.isPlanned) return;
  if (nameOf(memberNamed(order.database, successor)!.set) === run.options.name) await untilHealthy(run, successor);
  else await untilFollowing(run, order.database.policy, successor);
}

/** @throws OperationError if the switchover is not possible */
export async function planPromotion(run: Run, view: View, to: string | undefined): Promise<Work> {
  const order = await orderFor(run, to);
  const { leader } = order.record;
  const loss = order.isPlanned ? await databaseOf(run).lossInSwitchover(view, leader) : undefined;
  if (loss !== undefined) refuse(loss);
  const description = `promote ${order.to ?? 'the furthest standby'}, and restart ${leader} on its volume`;
  const ofOldVolume = order.isPlanned
    ? `the volume of ${leader} then serves that standby`
    : `${leader} is lost, so its volume is kept, and that standby copies the database again`;
  const ofForce = order.isForced
    ? ['acknowledged commits may be lost, and the old leader may go on taking writes']
    : [];
  return {
    steps: [{ name: 'switchover', description, run: (within) => carryOut(within, to, order) }],
    downtime: 'switchover',
    risks: noted('fact', ['open transactions fail, and clients have to reconnect', ofOldVolume, ...ofForce]),
    needs: needsOfPromotion(run.options.namespace),
    volumeSets: 1,
  };
}
