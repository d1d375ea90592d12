// Begins a promotion: takes a new term, fences the leader by detaching its standbys, and chooses the furthest.
import { PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS } from '../../../client/resources.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { writtenSpecOf } from '../../base/data-policy.ts';
import type { FailoverStatus } from '../../base/failover.ts';
import { listed, shortened } from '../../base/text.ts';
import { whyNoRecordsFit } from '../../custody/quota.ts';
import type { Exec } from '../../databases/standby-driver.ts';
import { avoidNodeOf } from '../../failover/avoid-node.ts';
import { memberNamed, type PlacedMember, type Replicated } from '../../failover/database.ts';
import { candidatesIn, chooseSuccessor, type Detached } from '../../failover/fitness.ts';
import { standbyName } from '../../failover/names.ts';
import { answerWithin } from '../../failover/observe.ts';
import { failover } from '../../failover/reasons.ts';
import { swapRecord } from '../../failover/record.ts';
import { leaderReportIn, type Survey, standbyReportOf } from '../../failover/survey.ts';
import { cannot } from '../../failover/verdict.ts';
import { byNextPod } from '../../policy/next-pod.ts';
import { nameOf } from '../../workload/objects.ts';
import { deniedAmong, type Permission, permissions } from '../../workload/permissions.ts';
import type { Run } from '../change.ts';
import { noteDetails } from '../change-record.ts';
import { podRejection } from '../gate/next-pod.ts';
import { finish } from './finish.ts';
import { execOn, whileAnswering } from './members.ts';
import { beginStop, held } from './pods.ts';
import { type ChosenPromotion, type Promotion, termOfUndo } from './record.ts';
import { planSwap } from './volumes.ts';

const STEP_MS = 15_000;
/** The fence does not need the leader to stop. After this long, a shorter pause is worth more than its volume. */
const STOP_MS = 20_000;

export interface Order {
  readonly database: Replicated;
  readonly survey: Survey;
  readonly record: FailoverStatus;
  /** Why the old volume is kept. */
  readonly reason: string;
  /** The leader works, and is stopped cleanly first. */
  readonly isPlanned: boolean;
  /** Only this standby may take over. */
  readonly to?: string | undefined;
  /** The user accepts that standbys which cannot be detached may have further commits. */
  readonly isForced?: boolean;
}

export const needsOfPromotion = (namespace: string): readonly Permission[] => [
  ...permissions({ ...PODS, namespace }, 'patch', 'delete'),
  ...permissions({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, 'list', 'create', 'patch', 'delete'),
  ...permissions(PERSISTENT_VOLUMES, 'get', 'patch'),
];

/** Why the leader's pod could not come back on another volume. */
export async function whyNoNewLeader(
  context: Context,
  { set, name, claim }: PlacedMember,
): Promise<string | undefined> {
  const place = { namespace: set.metadata.namespace ?? '', name: nameOf(set) };
  if (claim === null) return `${name} has no claim`;
  const [denied, ...obstacles] = await Promise.all([
    deniedAmong(context, needsOfPromotion(place.namespace)),
    podRejection({ context, options: place }, set, name),
    byNextPod(context.client, place.namespace, set).then(({ dangers }) => dangers[0]),
    whyNoRecordsFit(context, place, 1),
  ]);
  if (denied !== undefined && context.isOperator)
    return `the operator lacks a permission (${denied}). Set its value "recovery" to true`;
  return [denied, ...obstacles].find((each) => each !== undefined);
}

/** Stops a working leader so that its standbys get all of its log, and its files can serve as a standby's. */
async function stopLeader(run: Run, { database, survey }: Order, promotion: Promotion, likely: string): Promise<void> {
  const { driver } = database;
  const leader = execOn(run, database, promotion.leader, STEP_MS);
  const standby = execOn(run, database, likely, STEP_MS);
  await driver.demote(leader, standby, promotion);
  await beginStop(run, promotion.leader);
  // The command ends with the container. Whether the shutdown was clean is read from the standbys afterwards.
  const stopping = driver.stop(leader, survey.leader.report!.directory).catch(() => {});
  await answerWithin(run.context, stopping, STOP_MS);
  run.context.signal.throwIfAborted();
}

async function detachAll(run: Run, order: Order, promotion: Promotion): Promise<readonly Detached[]> {
  const { database, survey, isForced } = order;
  const detach = async (member: string, name: string): Promise<number> => {
    const exec = execOn(run, database, member, STEP_MS);
    const step = { term: promotion.term, name };
    const isUnnamed = standbyReportOf(survey.standbys.find((each) => each.name === member))?.name === null;
    if (isForced && isUnnamed) await database.driver.attach(exec, { ...step, keepBytes: 0, avoid: undefined });
    return database.driver.detach(exec, step);
  };
  const results = await Promise.all(
    promotion.standbys.map(({ member, name }) =>
      detach(member, name).then(
        (position) => ({ member, position }),
        (error: Error) => new OperationError(`${member} could not be detached: ${shortened(error.message)}`),
      ),
    ),
  );
  const failure = results.find((each) => each instanceof Error);
  if (failure !== undefined && !isForced) {
    const absent = memberNamed(database, promotion.standbys[results.indexOf(failure)]!.member);
    // The undo starts the leader again, and a network volume would let it land on that standby's node.
    if (order.isPlanned && absent) await avoidNodeOf(run.context, database, { ...absent, name: promotion.leader });
    throw failure;
  }
  return results.flatMap((each) => (each instanceof Error ? [] : each));
}

/** The recorded standbys. After a forced promotion, those that answer, whether or not they are recorded. */
function standbysIn({ survey, record, isForced }: Order): Promotion['standbys'] {
  if (!isForced) return record.standbys.map(({ member, name }) => ({ member, name }));
  return survey.standbys.flatMap((each) => {
    const report = standbyReportOf(each);
    if (report?.identity !== record.identity) return [];
    // Standbys have no name from the end of a promotion until the database is armed again.
    return { member: each.name, name: report.name ?? standbyName(each.name, record.term + 1) };
  });
}

export function candidatesFor(order: Order): readonly string[] {
  const detachable = standbysIn(order).map(({ member }) => member);
  return candidatesIn(order.survey, order.record)
    .map(({ name }) => name)
    .filter((name) => detachable.includes(name) && name === (order.to ?? name));
}

async function choose(run: Run, order: Order, promotion: Promotion, detached: readonly Detached[]) {
  const { database, survey, isPlanned } = order;
  const candidates = candidatesFor(order);
  // A forced promotion also detaches the other standbys. One that cannot lead and acknowledged nothing is no obstacle.
  const contenders = [
    ...candidatesFor({ ...order, to: undefined }),
    ...order.record.standbys.map((each) => each.member),
  ];
  const chosen = chooseSuccessor(
    detached.filter((each) => contenders.includes(each.member)),
    candidates,
  );
  if (chosen === undefined)
    throw new OperationError(`another standby has more of the log than ${listed(candidates)}, and cannot take over`);
  const { member, position } = chosen;
  const old = leaderReportIn(survey);
  const hasSeenShutdown = (since: number): Promise<boolean> => {
    const asking = database.driver.hasSeenShutdown(execOn(run, database, member), { term: promotion.term, since });
    return whileAnswering(run, database, member, asking);
  };
  const isReusable = isPlanned && old !== undefined && !old.retainsLog && (await hasSeenShutdown(old.position));
  const leader = memberNamed(database, promotion.leader)!;
  const { swap, nextClaim } = await planSwap(run, leader, memberNamed(database, member)!, promotion.reason);
  const successor = {
    member,
    position,
    directory: survey.standbys.find(({ name }) => name === member)!.report!.directory,
    slots: survey.standbys.flatMap((each) => standbyReportOf(each)?.slot ?? []),
    nextClaim: isReusable ? nextClaim : undefined,
  };
  return { ...promotion, phase: 'prepared', successor, swap } satisfies ChosenPromotion;
}

/** Call it under the change's lock. Returns the standby whose volume now leads. */
export async function promote(run: Run, order: Order): Promise<string> {
  const { context, journal } = run;
  const { database, record, reason, isPlanned } = order;
  const { policy, driver } = database;
  const leader = memberNamed(database, record.leader)!;
  const [likely] = candidatesFor(order);
  const flush = (name: string) => whileAnswering(run, database, name, driver.flush(execOn(run, database, name)));
  // With a copy of its own settings, the old volume can take over again as soon as it is a standby's.
  const keepSettings = (exec: Exec) => driver.copySettings(exec, exec, record);
  // A flush only shortens the pause. A member that fails here fails in a later step too, which the journal covers.
  if (isPlanned)
    await Promise.allSettled([
      ...[leader.name, likely!].map(flush),
      keepSettings(execOn(run, database, leader.name, STEP_MS)),
    ]);
  context.signal.throwIfAborted();
  if (order.isForced) context.warn('accepted', 'commits that only the old leader or an absent standby had are lost');
  const earlier = journal.state.replacement?.kind === 'promotion' ? journal.state.replacement : undefined;
  const promotion: Promotion = {
    kind: 'promotion',
    phase: 'preparing',
    term: record.term + 1,
    leader: leader.name,
    leaderUid: leader.pod?.metadata.uid ?? '',
    leaderAddress: leader.pod?.status.podIP ?? earlier?.leaderAddress,
    identity: record.identity,
    reason,
    mayBeDemoted: isPlanned || earlier?.mayBeDemoted === true,
    standbys: standbysIn(order),
    policy: { name: nameOf(policy), uid: policy.metadata.uid ?? '', spec: writtenSpecOf(policy) },
  };
  // This fails if the wait has changed since the survey. From here on, the lock keeps the operator from changing it.
  await swapRecord(context, policy, { ...record, term: termOfUndo(promotion) }, cannot(failover.Promoting({})));
  await journal.save({ replacement: promotion });
  if (isPlanned) await stopLeader(run, order, promotion, likely!);
  else await held(run, leader.name);
  const chosen = await choose(run, order, promotion, await detachAll(run, order, promotion));
  if (journal.state.details.operation === 'switchover') noteDetails(run, 'switchover', { formerLeader: leader.name });
  await journal.save({ replacement: chosen });
  const { member, nextClaim } = chosen.successor;
  const isBesideLeader = memberNamed(database, member)!.pod?.spec.nodeName === leader.pod?.spec.nodeName;
  const isNodeSuspect = nextClaim === undefined && !isBesideLeader;
  const [, successor] = await Promise.all([
    isNodeSuspect && avoidNodeOf(context, database, leader),
    finish(run, chosen, database),
  ]);
  return successor;
}
