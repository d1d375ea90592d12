// A broker registers by itself. A scale-up gives a new controller its vote, and new brokers their share of the replicas.
import type { Step } from '../driver.ts';
import {
  blockedBy,
  joining,
  peerNamed,
  type ScaleUpAction,
  type ScaleUpDriver,
  waitingFor,
} from '../scale-up-driver.ts';
import { electPreferred, execute, reassign } from './actions.ts';
import type { Partition } from './answers.ts';
import { planBalance } from './balance.ts';
import { Client } from './client.ts';
import { canStart, isDoubled, isMoving, type Move, reversed, whyNoSpace } from './moves.ts';
import { KAFKA_REASONS as WHY } from './reasons.ts';
import { stopSyncingWrites } from './sync-writes.ts';
import { type Cluster, isCaughtUp, replicaOf, whyItStays, whyUnhealthy, whyUnknownStays } from './verdicts.ts';

const DONE: Step = { done: true };
/** So many partitions with the longest possible names fit into the task state. */
const BATCH = 15;

const counts: ScaleUpDriver['counts'] = async (session, member) => {
  const client = await Client.of(session);
  const [cluster, node] = [await client.cluster(), client.nodes.get(member)];
  if (client.members((each) => each.isBroker).length === 0) throw new Error('no broker is running');
  return (node === undefined ? whyUnknownStays(cluster) : whyItStays(node.id, cluster)) !== null;
};

const join: ScaleUpAction = async (session, { member }) => {
  const [client, peer] = [await Client.of(session), peerNamed(session, member)];
  const node = client.nodes.get(member);
  if (peer === undefined) return waitingFor(joining.NewMemberNotRunning({ member }));
  if (node === undefined)
    return waitingFor(joining.NewMemberSilent({ member, error: client.silent.get(member) ?? '' }));
  const cluster = await client.cluster();
  const unhealthy = whyUnhealthy(node, cluster);
  if (unhealthy !== null) return waitingFor(unhealthy);
  // Kafka does not sync all the files that it formats its storage with, and cannot start once a power cut has emptied one.
  await client.flush(node.id);
  const replica = replicaOf(cluster, node.id);
  if (!node.isController || replica?.votes) return DONE;
  if (cluster.quorum.some(({ votes, directory }) => votes && directory === null))
    return blockedBy(WHY.KafkaStaticQuorum({ id: node.id }));
  if (!node.joinsQuorum) await client.runOn(peer, 'metadata-quorum', ['add-controller']);
  return waitingFor(joining.GivingVote({ member }));
};

/** The task state: the moves of the present batch, stored before they start. */
type Batch = readonly (readonly [topic: string, index: number, from: number, to: number])[];

function movesIn(state: string | undefined, { partitions }: Cluster): readonly Move[] {
  const batch: Batch = JSON.parse(state || '[]');
  return batch.flatMap(([topic, index, from, to]) =>
    partitions
      .filter((each) => each.topic === topic && each.index === index)
      .map((partition) => ({ partition, from, to })),
  );
}

const hasBatch = (state: string | undefined): boolean => state !== undefined && state !== '';
const isRunning = ({ partition, to }: Move): boolean => partition.adding.includes(to);

const THROTTLE = /^\s*(leader|follower)\.replication\.throttled\.rate=/m;
const isThrottled = async (client: Client): Promise<boolean> =>
  THROTTLE.test(await client.run('configs', ['--describe', '--entity-type', 'brokers']));

/** Removes the throttles of a batch that has ended. The state is cleared only once they are seen to be gone. */
async function endBatch(client: Client, moves: readonly Move[], { partitions }: Cluster): Promise<Step> {
  const ending = waitingFor(WHY.KafkaRemovingThrottles({}));
  // Kafka's tool keeps the throttles while any reassignment runs.
  if (partitions.some(isMoving)) return blockedBy(WHY.KafkaOtherReassignment({}));
  await stopSyncingWrites(client);
  // The brokers' throttles go with any partition, which helps if the topics of the batch have been deleted.
  const named: readonly Partition[] =
    moves.length > 0 ? moves.map(({ partition }) => partition) : partitions.slice(0, 1);
  await reassign(
    client,
    ['--verify'],
    named.map((partition) => ({ partition, from: -1, to: -1 })),
  );
  return (await isThrottled(client)) ? ending : { ...ending, state: '' };
}

const rebalance: ScaleUpAction = async (session, { newMembers, state, bytesPerSecond }) => {
  const client = await Client.of(session);
  const cluster = await client.cluster();
  // While a broker is out of sync, the only step is to remove the throttles of a batch, which may be what keeps it so.
  const [unhealthy = null] = [...client.nodes.values()].flatMap((node) => whyUnhealthy(node, cluster) ?? []);
  if (hasBatch(state)) {
    const moves = movesIn(state, cluster);
    const [running, waiting] = [moves.filter(isRunning), moves.filter(canStart)];
    if (running.length + waiting.length === 0) return endBatch(client, moves, cluster);
    if (unhealthy !== null) return waitingFor(unhealthy);
    await execute(client, waiting, ['--throttle', `${bytesPerSecond}`]);
    const count = running.length + waiting.length;
    return { ...waitingFor(WHY.KafkaMovingPartitions({ count })), remaining: count };
  }
  if (unhealthy !== null) return waitingFor(unhealthy);
  if (client.missing.length > 0) throw new Error(`${client.missing[0]} does not respond`);
  if (cluster.partitions.some(isMoving)) return blockedBy(WHY.KafkaOtherReassignment({}));
  const nodes = [...client.nodes].filter(([, node]) => node.isBroker);
  const newBrokers = nodes.flatMap(([name, { id }]) => (newMembers.includes(name) ? id : []));
  const behind = newBrokers.find((id) => !isCaughtUp(cluster, id));
  if (behind !== undefined) return waitingFor(WHY.KafkaMetadataBehind({ id: behind }));
  const space = await client.space();
  const rackOf = (broker: number): string => nodes.find(([, { id }]) => id === broker)?.[1].rack ?? '';
  const brokers = nodes.map(([, { id }]) => id);
  const moves = planBalance(cluster.partitions, { brokers, newBrokers, rackOf, space }, BATCH);
  // A broker that was down at the end of its batch still has the setting.
  if (moves.length === 0 && state !== undefined) await stopSyncingWrites(client);
  if (moves.length === 0) return state === undefined ? DONE : electPreferred(client, cluster);
  const why = whyNoSpace(moves, space) ?? ((await isThrottled(client)) ? WHY.KafkaOtherThrottle({}) : null);
  if (why !== null) return blockedBy(why);
  const batch: Batch = moves.map(({ partition, from, to }) => [partition.topic, partition.index, from, to]);
  return { ...waitingFor(WHY.KafkaMovingPartitions({ count: moves.length })), state: JSON.stringify(batch) };
};

/** Cancels the moves in flight. Those that have finished stay. */
const cancelRebalance: ScaleUpAction = async (session, { state }) => {
  if (!hasBatch(state)) return DONE;
  const client = await Client.of(session);
  const cluster = await client.cluster();
  const moves = movesIn(state, cluster);
  const running = moves.filter((move) => isRunning(move) || isDoubled(move));
  if (running.length === 0) return endBatch(client, moves, cluster);
  await execute(client, running.map(reversed));
  return waitingFor(WHY.KafkaMovingPartitions({ count: running.length }));
};

export const scaleUp: ScaleUpDriver = { counts, join, rebalance, cancelRebalance };
