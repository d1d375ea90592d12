import type { Reason } from '../../base/reason.ts';
import type { Action, Step, Task } from '../driver.ts';
import { Client, INPUT_FILE } from './client.ts';
import {
  decodeLedger,
  isDoubled,
  isMoving,
  isRecorded,
  type Move,
  movesAway,
  planDrain,
  planReturn,
  reassignment,
  recording,
  reversed,
  whyNoSpace,
} from './moves.ts';
import { KAFKA_REASONS as WHY } from './reasons.ts';
import { startSyncingWrites, stopSyncingWrites } from './sync-writes.ts';
import { type Cluster, isCaughtUp, replicaOf, whyQuorumNeeds, whyUnknownStays } from './verdicts.ts';

/** How many partitions are copied at once. */
const IN_FLIGHT = 25;

const DONE: Step = { done: true };
const blocked = (why: Reason): Step => ({ done: false, blocked: true, why });
const moving = (count: number): Step => ({ done: false, why: WHY.KafkaMovingPartitions({ count }), remaining: count });

/** The input to one step of an action. `id` is the Kafka node to act on. */
interface Subject {
  readonly client: Client;
  readonly cluster: Cluster;
  readonly id: number;
}

/**
 * Builds an action that looks up the member's Kafka node ID and calls `act`. If no ID is found, it calls `unknown`
 * instead. That callback returns a reason to block the action, or null to finish it.
 */
const onNode =
  (act: (subject: Subject, task: Task) => Promise<Step>, unknown: (cluster: Cluster) => Reason | null): Action =>
  async (session, task) => {
    const client = await Client.of(session);
    const cluster = await client.cluster();
    const id = task.id === undefined ? client.nodes.get(task.member)?.id : Number(task.id);
    if (id !== undefined) return act({ client, cluster, id }, task);
    const why = unknown(cluster);
    return why === null ? DONE : blocked(why);
  };

export async function reassign(client: Client, mode: readonly string[], moves: readonly Move[]): Promise<void> {
  if (moves.length === 0) return;
  await client.run('reassign-partitions', [...mode, '--reassignment-json-file', INPUT_FILE], reassignment(moves));
}

/**
 * Submits the next reassignment of each move. A doubled replica is dropped only once the other is in sync and on disk,
 * unless it has never been in sync itself.
 */
export async function execute(client: Client, moves: readonly Move[], options: readonly string[] = []): Promise<void> {
  const isReplaced = (move: Move): boolean => isDoubled(move) && move.partition.inSync.includes(move.to);
  const isUnused = ({ partition: { adding, inSync }, from }: Move): boolean =>
    adding.includes(from) && !inSync.includes(from);
  const ready = moves.filter((move) => !isDoubled(move) || isReplaced(move) || isUnused(move));
  for (const id of new Set(ready.filter(isReplaced).map(({ to }) => to))) await client.flush(id);
  const receivers = ready.filter((move) => !isDoubled(move)).map(({ to }) => to);
  await startSyncingWrites(client, receivers);
  await reassign(client, ['--execute', '--additional', ...options], ready);
}

/**
 * Starts partition moves from `waiting`, until `IN_FLIGHT` moves are in progress. No move starts unless the target
 * brokers have space for all moves in `running` and `waiting`.
 */
async function advance({ client }: Subject, waiting: readonly Move[], running: readonly Move[]): Promise<Step> {
  const next = waiting.filter((move) => !isDoubled(move)).slice(0, Math.max(0, IN_FLIGHT - running.length));
  const why = next.length === 0 ? null : whyNoSpace([...running, ...waiting], await client.space());
  if (why !== null) return blocked(why);
  await execute(client, [...waiting.filter(isDoubled), ...next]);
  return moving(waiting.length + running.length);
}

/**
 * Takes the next step in moving all replicas off a broker, or returns null once the broker has none. Each move is
 * recorded in the task state before the move starts.
 */
async function evacuate(subject: Subject, state: string | undefined): Promise<Step | null> {
  const { client, cluster, id } = subject;
  const held = cluster.partitions.filter(({ replicas }) => replicas.includes(id)).length;
  if (held === 0) return null;
  const nodes = [...client.nodes.values()];
  const targets = client
    .members((node) => node.isBroker && node.listening && node.id !== id && isCaughtUp(cluster, node.id))
    .filter(({ leaving }) => !leaving)
    .map(({ name }) => client.nodes.get(name)!);
  const rackOf = (broker: number): string => nodes.find((node) => node.id === broker)?.rack ?? '';
  const ledger = decodeLedger(state);
  const plan = planDrain(id, cluster.partitions, { targets, rackOf }, ledger);
  if ('blocked' in plan) return blocked(plan.blocked);
  // Without its record, a doubled replica could not be told from a higher replication factor. So only recorded moves
  // start, and the record changes only once they have all ended.
  const recorded = plan.moves.filter((move) => isRecorded(move, ledger));
  const running = movesAway(id, cluster.partitions, ledger);
  const needsRecord = plan.moves.length > 0 && recorded.length + running.length === 0;
  if (needsRecord) return { ...moving(held), state: recording(plan.moves, ledger) };
  const step = await advance(subject, recorded, running);
  return step.blocked ? step : moving(held);
}

/** Ends the syncing of each write once an evacuation has finished, or is held with nothing in flight. */
async function rest({ client, cluster }: Subject, step: Step | null): Promise<void> {
  const isIdle = step === null || (step.blocked === true && !cluster.partitions.some(isMoving));
  if (isIdle) await stopSyncingWrites(client);
}

function whyVoterStays({ client, cluster, id }: Subject): Reason | null {
  const voters = cluster.quorum.filter(({ votes }) => votes).length;
  if (replicaOf(cluster, id)?.directory === null) return WHY.KafkaStaticVoter({ id });
  if (voters === 1) return WHY.KafkaLastVoter({ id });
  if (client.members((node) => node.id === id && node.joinsQuorum).length > 0) return WHY.KafkaAutoJoin({ id });
  return whyQuorumNeeds(id, cluster, voters - 1);
}

/**
 * The task state starts with this prefix if the node was a voter before the drain. Without that record, `cancelDrain`
 * could give a vote to a controller that had only been an observer.
 */
const VOTER = 'voter;';
const ledgerOf = ({ state }: Task): string | undefined => state?.replace(VOTER, '');

export const drain: Action = onNode(async (subject, task) => {
  const { client, cluster, id } = subject;
  const replica = replicaOf(cluster, id);
  const isOnlyController = client.members((node) => node.id === id && !node.isBroker).length > 0;
  if (!isOnlyController && client.members((node) => node.isBroker).length === 0)
    throw new Error('no broker is running, so its partitions are unknown');
  const why = replica?.votes ? whyVoterStays(subject) : null;
  if (why !== null) return blocked(why);
  const mark = replica?.votes || task.state?.startsWith(VOTER) ? VOTER : '';
  const step = await evacuate(subject, ledgerOf(task));
  if (!isOnlyController) await rest(subject, step);
  if (step !== null) return step.state === undefined ? step : { ...step, state: mark + step.state };
  if (!replica?.votes) return DONE;
  const changing = { done: false, why: WHY.KafkaChangingQuorum({ id }) };
  if (!task.state?.startsWith(VOTER)) return { ...changing, state: VOTER + (task.state ?? '') };
  // Use the `--option=value` form, because a directory ID may start with a dash.
  const identity = [`--controller-id=${id}`, `--controller-directory-id=${replica.directory}`];
  await client.run('metadata-quorum', ['remove-controller', ...identity]);
  return changing;
}, whyUnknownStays);

export async function electPreferred(client: Client, { partitions }: Cluster): Promise<Step> {
  const displaced = partitions.filter(
    (each) => !isMoving(each) && each.leader !== each.replicas[0] && each.inSync.includes(each.replicas[0]!),
  );
  if (displaced.length === 0) return DONE;
  const input = JSON.stringify({ partitions: displaced.map(({ topic, index }) => ({ topic, partition: index })) });
  await client.run('leader-election', ['--election-type', 'preferred', '--path-to-json-file', INPUT_FILE], input);
  return { done: false, why: WHY.KafkaElectingLeaders({ count: displaced.length }), remaining: displaced.length };
}

export const cancelDrain: Action = onNode(
  async (subject, task) => {
    const { client, cluster, id } = subject;
    if (task.state === undefined) return DONE;
    const ledger = decodeLedger(ledgerOf(task));
    const away = movesAway(id, cluster.partitions, ledger);
    await execute(client, away.map(reversed));
    if (away.length > 0) return moving(away.length);

    const waiting = planReturn(id, cluster.partitions, ledger);
    const running = cluster.partitions
      .filter(({ adding }) => adding.includes(id))
      .map((partition) => ({ partition, from: partition.removing[0] ?? id, to: id }));
    const lostVote = task.state.startsWith(VOTER) && !replicaOf(cluster, id)?.votes;
    const hasReturned = waiting.length + running.length === 0;
    if (hasReturned && ledger.size > 0) await stopSyncingWrites(client);
    if (hasReturned && !lostVote) return electPreferred(client, cluster);
    const [member] = client.members((node) => node.id === id && node.listening);
    if (member === undefined) return { done: false, why: WHY.KafkaNotListening({ id }) };
    if (!lostVote) return advance(subject, waiting, running);
    await client.runOn(member, 'metadata-quorum', ['add-controller']);
    return { done: false, why: WHY.KafkaChangingQuorum({ id }) };
  },
  () => null,
);

/**
 * Cleans up after a broker's pod has been removed. Kafka assigns replicas to a registered broker even while it is down,
 * so topics created since the drain may have replicas there. This action moves those replicas away, and then
 * unregisters the broker.
 */
export const afterLeave: Action = onNode(
  async (subject, task) => {
    const { client, id } = subject;
    if (client.members((node) => node.isBroker).length === 0) {
      if (client.missing.every((name) => name === task.member)) return DONE;
      throw new Error('no broker is running, so its partitions are unknown');
    }
    const step = await evacuate(subject, ledgerOf(task));
    await rest(subject, step);
    if (step !== null) return step;
    // With ZooKeeper, a broker is unregistered automatically when its session ends.
    if (client.usesZooKeeper) return DONE;
    await client.run('cluster', ['unregister', '--id', String(id)]).catch((error: Error) => {
      if (!/BrokerIdNotRegistered|not (currently )?registered/.test(error.message)) throw error;
    });
    return DONE;
  },
  () => null,
);

export const afterRollout: Action = async (session) => {
  const client = await Client.of(session);
  return electPreferred(client, await client.cluster());
};
