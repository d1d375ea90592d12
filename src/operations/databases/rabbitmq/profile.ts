import { unless } from '../../base/member-facts.ts';
import { type Action, askAny, askEach, outside, type Peer, type Report, type Session, type Step } from '../driver.ts';
import { flushVolumes } from '../flush-volumes.ts';
import type { DataProfile } from '../profile.ts';
import { shell } from '../shell/script.ts';
import { clusterBackup } from './backup/driver.ts';
import CHANGE from './change.erl?raw' with { type: 'text' };
import { type Broker, brokerOf, type Cluster, replicaOn } from './cluster.ts';
import { why } from './reasons.ts';
import { ACTION_TIMEOUT_MS, survey, surveyFrom, TOOL, tool } from './tools.ts';
import {
  mayStop,
  planDrain,
  soleCopiesOn,
  strayIn,
  whyNotLeave,
  whyRecovering,
  whyUnhealthy,
  writesOf,
} from './verdicts.ts';

const CHANGES_PER_STEP = 20;
/** The timeout for querying a node that the other nodes cannot reach, because such a node may hang. */
const UNREACHABLE_TIMEOUT_MS = 10_000;

/**
 * Whether a pod's broker belongs to a different RabbitMQ cluster. We suspect this when the pod is Ready but the other
 * brokers cannot reach it. To confirm it, we ask the broker for its cluster ID.
 */
async function isForeign(session: Session, member: Peer, { version }: Broker, { id }: Cluster): Promise<boolean> {
  if (!member.ready || version !== undefined || id === null) return false;
  const own = await surveyFrom(session, member, { timeoutMs: UNREACHABLE_TIMEOUT_MS }).catch(() => null);
  return (own?.id ?? id) !== id;
}

function reportOf(broker: Broker, cluster: Cluster): Report {
  const { node: id, version } = broker;
  if (version === undefined) return { id, silent: `the other nodes cannot reach ${id}` };
  const recovering = whyRecovering(broker, cluster);
  const lags = cluster.groups.flatMap((group) => replicaOn(id, group)?.lag ?? []);
  return {
    ...{ id, version, voters: cluster.nodes.length },
    // Use the minor version as the data format, because RabbitMQ cannot be downgraded to an earlier minor version.
    format: version.split('.', 2).join('.'),
    ...(lags.length > 0 && { lag: lags.reduce((a, b) => Math.max(a, b)) }),
    healthy: unless(whyUnhealthy(broker, cluster)),
    recovering: recovering === undefined ? { value: false } : { value: true, why: recovering },
    mayStop: mayStop(broker, cluster),
    identity: cluster.id === null ? null : { id: cluster.id },
    writes: writesOf(broker, cluster),
    soleCopies: soleCopiesOn(broker, cluster),
  };
}

async function observe(session: Session): Promise<Record<string, Report>> {
  const { cluster } = await survey(session);
  const report = async (member: Peer): Promise<Report> => {
    const broker = brokerOf(member, cluster);
    if (broker !== undefined && !(await isForeign(session, member, broker, cluster)))
      return {
        ...reportOf(broker, cluster),
        ...(member.leaving && { mayLeave: unless(whyNotLeave(broker, cluster)) }),
      };
    // A pod that is Ready but outside the cluster may have queues of its own.
    if (member.ready)
      return {
        ...outside('it is not a member of the cluster'),
        healthy: unless(why.NotClustered({})),
        mayStop: unless(why.NotClustered({})),
        mayLeave: unless(why.NotClustered({})),
      };
    const stray = strayIn(cluster);
    const mayLeave = unless(stray && whyNotLeave(stray, cluster));
    return { silent: 'it has not joined the cluster', ...(member.leaving && { mayLeave }) };
  };
  return askEach(session.members, report);
}

/** Wraps an action, and passes it the cluster's state, plus the member's pod and RabbitMQ node if they exist. */
const action =
  (
    step: (context: {
      session: Session;
      state: string | undefined;
      cluster: Cluster;
      via: Peer;
      peer: Peer | undefined;
      broker: Broker | undefined;
    }) => Promise<Step>,
  ): Action =>
  async (session, { member, id, state }) => {
    const { cluster, via } = await survey(session);
    const peer = session.members.find(({ name }) => name === member);
    const broker = brokerOf(peer ?? { name: member }, cluster) ?? cluster.nodes.find(({ node }) => node === id);
    return step({ session, state, cluster, via, peer, broker });
  };

/**
 * An action saves this value as its `state` just before it puts a member into maintenance mode. `revive` acts only if
 * it finds the value, so Perdure never ends maintenance that the user began.
 */
const OURS = 'maintenance';

async function enterMaintenance(
  session: Session,
  peer: Peer | undefined,
  broker: Broker | undefined,
  state: string | undefined,
): Promise<Step> {
  if (peer === undefined || !broker?.running || broker.maintenance) return { done: true };
  if (state === OURS) await tool(session, peer, 'rabbitmq-upgrade', 'drain');
  return { done: false, why: why.NotInMaintenance({}), state: OURS };
}

/** Maintenance mode closes the node's client connections and moves its queue leaders. */
const beforeStop = action(async ({ session, peer, broker, state, cluster }) =>
  cluster.nodes.length === 1 ? { done: true } : enterMaintenance(session, peer, broker, state),
);

/**
 * Ends the maintenance mode that Perdure began. A node that restarts leaves maintenance mode by itself, so this matters
 * only if the restart or drain was cancelled.
 */
const revive = action(async ({ session, peer, broker, state }) => {
  if (state !== OURS || peer === undefined || !broker?.running || !broker.maintenance) return { done: true };
  await tool(session, peer, 'rabbitmq-upgrade', 'revive');
  return { done: false, why: why.Reviving({}) };
});

const drain = action(async ({ session, state, cluster, via, peer, broker: known }) => {
  const broker = known ?? strayIn(cluster);
  if (broker === undefined) return { done: true };
  const leaving = session.members.flatMap((member) => (member.leaving && brokerOf(member, cluster)?.node) || []);
  const { changes, blocked } = planDrain(broker.node, leaving, cluster);
  if (blocked !== undefined) return { done: false, blocked: true, why: blocked };
  const objection = whyNotLeave(broker, cluster);
  // Enter maintenance mode only after the node's replicas have been moved away, because maintenance mode stops them.
  if (objection?.reason !== 'HostsReplicas') return enterMaintenance(session, peer, broker, state);
  // Unlike a quorum queue, a stream never syncs its files, so its new replica may have the messages only in memory.
  if (changes.some(({ change, kind }) => change === 'delete' && kind === 'stream'))
    await Promise.all(session.members.filter((each) => !each.leaving).map((each) => flushVolumes(session, each)));
  if (changes.length > 0) {
    const encoded = Buffer.from(JSON.stringify(changes.slice(0, CHANGES_PER_STEP))).toString('base64');
    const input = `Input = <<"${encoded}">>,\n${CHANGE}`;
    await session.exec(via, shell([TOOL], 'rabbitmqctl', 'eval'), { input, timeoutMs: ACTION_TIMEOUT_MS });
  }
  return { done: false, why: objection, remaining: Number(objection.params.queues) };
});

/**
 * Removes the node from the cluster's membership, once its pod is gone. If the pod still existed, the node would rejoin
 * through peer discovery as soon as its container restarted.
 */
const afterLeave = action(async ({ session, via, broker }) => {
  if (broker === undefined) return { done: true };
  if (broker.version === undefined) await tool(session, via, 'rabbitmqctl', 'forget_cluster_node', '--', broker.node);
  return { done: false, why: why.NodeNotForgotten({ node: broker.node }) };
});

/** Rebalances the queue leaders, because the member that restarted last leads no queue. */
const afterRollout: Action = async (session) => {
  await askAny(session.members, (member) => tool(session, member, 'rabbitmq-queues', 'rebalance', 'all', '--silent'));
  return { done: true };
};

export const rabbitmq: DataProfile = {
  name: 'rabbitmq',
  images: ['rabbitmq'],
  unit: 'entries',
  votes: true,
  verdicts: true,
  leavesForGood: true,
  reports: ['identity', 'writes', 'soleCopies'],
  observe: [],
  driver: {
    observe,
    actions: { beforeStop, afterStart: revive, drain, cancelDrain: revive, afterLeave, afterRollout },
  },
  timeoutSeconds: 30,
  idleSeconds: 120,
  clusterBackup,
};
