// Ends a promotion that has failed, or whose process has died. Until a successor is chosen, the leader goes on with its
// own volume.
import { isReplicated, memberNamed, readDatabase } from '../../failover/database.ts';
import { surveyOf } from '../../failover/observe.ts';
import { whyNoFailover } from '../../failover/verdict.ts';
import { readPolicyOf } from '../../policy/reader.ts';
import type { Run } from '../change.ts';
import { podNamed } from '../gate/hold.ts';
import { waitUntil } from '../wait.ts';
import { untilAttached } from './attach.ts';
import { type Order, promote, whyNoNewLeader } from './begin.ts';
import { finish, START_MS } from './finish.ts';
import { databaseIn, execOn, messageOf, transportOf, whileAnswering } from './members.ts';
import { release } from './pods.ts';
import { type Promotion, termOfUndo } from './record.ts';

/** How long a leader gets to come back, if a standby could take over instead. */
const PATIENCE_MS = 15_000;

/** Takes back the leader's preparation for a start as a standby. Returns what keeps it from leading. */
async function resume(run: Run, promotion: Promotion): Promise<string | null> {
  const { leader } = promotion;
  const pod = await podNamed(run, leader);
  if (pod === null || pod.metadata.deletionTimestamp !== undefined) return `${leader} is restarting`;
  const database = await databaseIn(run, promotion);
  const resuming = database.driver.resume(execOn(run, database, leader), { term: termOfUndo(promotion) });
  return whileAnswering(run, database, leader, resuming).then(() => null, messageOf);
}

/** Undefined unless a failover would lose nothing. The lock keeps the operator's watch from making it. */
async function orderForFailover(run: Run, { leader: name }: Promotion): Promise<Order | undefined> {
  const { context, options } = run;
  const policy = await readPolicyOf(context.client, options.namespace, options.name);
  const record = policy?.status?.failover;
  const database = policy && (await readDatabase(context, policy));
  const leader = database && memberNamed(database, name);
  if (!record || !leader || !isReplicated(database)) return undefined;
  const reach = { context, transport: transportOf(run), database };
  const survey = await surveyOf(reach, leader, { port: record.port, operation: undefined });
  const obstacle = whyNoFailover(survey, record, context.clock.now()) ?? (await whyNoNewLeader(context, leader));
  if (obstacle !== undefined) return undefined;
  return { database, survey, record, reason: `${name} was lost during a switchover`, isPlanned: false };
}

/** Returns the order for a failover if the leader does not come back. */
async function untilResumed(run: Run, promotion: Promotion): Promise<Order | undefined> {
  const { clock } = run.context;
  const began = clock.monotonic();
  let order: Order | undefined;
  const obstacle = async (): Promise<string | null> => {
    const why = await resume(run, promotion);
    if (why !== null && clock.monotonic() - began >= PATIENCE_MS) order = await orderForFailover(run, promotion);
    return order === undefined ? why : null;
  };
  await waitUntil(run, `${promotion.leader} leads`, obstacle, START_MS);
  return order;
}

async function undo(run: Run, promotion: Promotion): Promise<void> {
  await release(run, promotion.leader);
  const [order] = await Promise.all([
    promotion.mayBeDemoted ? untilResumed(run, promotion) : undefined,
    untilAttached(run, promotion),
  ]);
  if (order === undefined) return run.journal.save({ replacement: undefined });
  const successor = await promote(run, order);
  run.context.warn('fallback', `${order.reason}, so it now has the volume of ${successor}. Its old volume is kept`);
}

export async function settlePromotion(run: Run): Promise<void> {
  const { replacement } = run.journal.state;
  if (replacement?.kind !== 'promotion') return;
  await (replacement.phase === 'preparing' ? undo(run, replacement) : finish(run, replacement));
}
