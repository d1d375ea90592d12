import { commandLine } from '../../../base/facts/settings.ts';
import { unless } from '../../../base/member-facts.ts';
import type { Action, Report, Session, Step } from '../../driver.ts';
import { imageName } from '../../image-name.ts';
import type { DataProfile } from '../../profile.ts';
import type { ScaleUpDriver } from '../../scale-up-driver.ts';
import { clusterBackup } from '../backup/cluster.ts';
import { DISCOVER } from '../login.ts';
import { cluster as why } from '../reasons.ts';
import { SAVE_BEFORE_STOP } from '../save-before-stop.ts';
import { whyDiscarded, whyUnreadable } from '../template.ts';
import { checkedBatch, firstSlots } from './batch.ts';
import { addressOf, run, survey } from './client.ts';
import { counts, interruptedMove, nextToBalance, nextToJoin } from './grow.ts';
import { keepKeys, nextToSettle, settle } from './moving-keys.ts';
import { isAlone, isFailing, knows, masterOf, type Node } from './nodes.ts';
import { type Layout, layoutOf, type Move, nextToLeave, nextToReturn, nextWithoutSource } from './plan.ts';
import { closeOnReplicas, repairSlots, tellOwners } from './repair.ts';
import {
  type Cluster,
  lagOf,
  mayStop,
  soleCopiesOn,
  successorOf,
  whyNotServed,
  whyRecovering,
  whyUnhealthy,
  writesOf,
} from './verdicts.ts';

function reportOf(node: Node, cluster: Cluster): Report {
  const [lag, recovering] = [lagOf(node, cluster.nodes), whyRecovering(node)];
  const [first, ...more] = node.view.find(({ id }) => id === (node.masterId ?? node.id))?.ranges ?? [];
  return {
    id: node.id,
    version: node.version,
    // Use the minor version as the format. The RDB format changes between minor versions, and no command reports it.
    format: node.version?.split('.', 2).join('.') ?? null,
    ...(first !== undefined && {
      role: node.masterId === null ? 'leader' : 'follower',
      term: node.epoch,
      shard: more.length === 0 ? first : `${first},…`,
    }),
    ...(lag !== undefined && { lag }),
    healthy: unless(whyUnhealthy(node, cluster)),
    recovering: recovering === undefined ? { value: false } : { value: true, why: recovering },
    mayStop: mayStop(node, cluster),
    identity: node.identity,
    appends: node.appends,
    memory: node.memory,
    service: node.service,
    writes: node.slots > 0 ? writesOf(node) : null,
    soleCopies: soleCopiesOn(node, cluster),
  };
}

async function observe(session: Session): Promise<Record<string, Report>> {
  const cluster = await survey(session);
  const unsettled = nextToSettle(cluster.nodes);
  const hasOpenSlots = cluster.nodes.some(({ masterId, open }) => masterId === null && open.length > 0);
  const interrupted = hasOpenSlots || unsettled !== undefined;
  const reports = session.members.map(({ name, leaving }) => {
    const node = cluster.nodes.find((each) => each.name === name);
    const report = node === undefined ? cluster.others[name] : reportOf(node, cluster);
    const move = leaving ? (unsettled ?? nextToLeave(name, cluster)) : undefined;
    return [name, { ...report, ...(leaving && { mayLeave: unless(move?.why) }), ...(interrupted && { interrupted }) }];
  });
  return Object.fromEntries(reports);
}

async function perform(session: Session, { nodes }: Cluster, planned: Move | undefined): Promise<Step> {
  if (planned === undefined) return { done: true };
  const move = planned.kind === 'reshard' ? await checkedBatch(session, planned, nodes) : planned;
  // Always run batches of slot moves in the same member, so that the script can detect a batch that is still running.
  const manager = nodes.find(({ leaving }) => !leaving)!;
  if (move.kind === 'failover') await run(session, move.to, 'failover');
  else if (move.kind === 'replicate') await run(session, move.replica, 'CLUSTER', 'REPLICATE', move.master.id);
  else if (move.kind === 'functions') await run(session, move.to, 'functions', addressOf(session, move.from));
  else if (move.kind === 'fix' && move.repair !== undefined) {
    const { from, to, slots } = move.repair;
    await run(session, manager, 'idle');
    if (nextToSettle(nodes) === undefined) await keepKeys(session, from, to, slots);
    await tellOwners(session, nodes);
    await repairSlots(session, move.repair);
  } else if (move.kind === 'fix') await run(session, manager, 'fix', addressOf(session, manager));
  else if (move.kind === 'reshard') {
    const options = ['--cluster-from', move.from.id, '--cluster-to', move.to.id, '--cluster-slots', `${move.slots}`];
    await run(session, manager, 'idle');
    await closeOnReplicas(session, nodes);
    await keepKeys(session, move.from, move.to, firstSlots(move.from, move.slots));
    await run(session, manager, 'reshard', addressOf(session, manager), ...options, '--cluster-yes');
    const after = nextToSettle((await survey(session)).nodes);
    if (after?.kind === 'settle') await settle(session, after);
  } else if (move.kind === 'settle') {
    await run(session, manager, 'idle');
    await settle(session, move);
  } else if (move.kind === 'meet') {
    const address = addressOf(session, move.node);
    await run(session, move.by, 'CLUSTER', 'MEET', address, `${move.node.port}`, `${move.node.busPort}`);
  }
  const { why: reason, remaining } = move;
  return { done: false, why: reason, blocked: move.kind === 'blocked', ...(remaining !== undefined && { remaining }) };
}

/** Performs a step that may move slots, unless the keys of the last batch are not safe yet. */
const performMove = (session: Session, cluster: Cluster, planned: Move | undefined): Promise<Step> =>
  perform(session, cluster, nextToSettle(cluster.nodes) ?? planned);

const beforeStop: Action = async (session, { member }) => {
  const cluster = await survey(session);
  const node = cluster.nodes.find(({ name }) => name === member);
  if (node === undefined) throw new Error(cluster.others[member]?.silent ?? `${member} does not respond`);
  if (node.slots === 0) {
    // Wait until every node has learned of the failover. Until then, some nodes redirect clients to the old master.
    const stale = cluster.nodes.some(({ view }) => view.some(({ id, slots }) => id === node.id && slots > 0));
    return stale
      ? { done: false, why: why.FailingOver({ to: masterOf(node, cluster.nodes)?.name ?? '' }) }
      : { done: true };
  }
  if (isAlone(node)) return { done: true };
  const to = successorOf(node, cluster);
  if (to === undefined) return { done: false, blocked: true, why: why.SlotsWithoutReplica({ slots: node.slots }) };
  return perform(session, cluster, { kind: 'failover', to, why: why.FailingOver({ to: to.name }) });
};

const drain: Action = async (session, { member, state }) => {
  const cluster = await survey(session);
  const withoutSource = state === undefined ? undefined : nextWithoutSource(JSON.parse(state), cluster.nodes);
  const move = withoutSource ?? nextToLeave(member, cluster);
  if (state !== undefined || move === undefined) return performMove(session, cluster, move);
  return { done: false, why: move.why, state: JSON.stringify(layoutOf(member, cluster.nodes)) };
};

const cancelDrain: Action = async (session, { member, state }) => {
  const cluster = await survey(session);
  const layout = state === undefined ? undefined : (JSON.parse(state) as Layout);
  const step = await performMove(session, cluster, nextToReturn(member, layout, cluster));
  // A slot that no longer fits can stay where it is.
  return step.why?.reason === 'SlotTooLarge' ? { done: true } : step;
};

/**
 * Tells all remaining members to forget the removed node. They must all do so in the same step: if any member still
 * knew the node, gossip would bring it back after a minute.
 */
const afterLeave: Action = async (session, { id }) => {
  const { nodes, others } = await survey(session);
  const silent = session.members.find(({ name, leaving }) => !leaving && !nodes.some((node) => node.name === name));
  const missing = session.absent[0] ?? silent?.name;
  if (missing !== undefined)
    throw new Error(`${missing} cannot be told to forget it: ${others[missing]?.silent ?? 'it is not running'}`);
  // If the removed member never responded, its ID is unknown. In that case, forget the failed nodes that have no slots,
  // because that is how CLUSTER NODES lists a removed member.
  const failed = nodes.flatMap(({ view }) =>
    view.filter((entry) => isFailing(entry) && entry.slots === 0).map((entry) => entry.id),
  );
  const gone = [...new Set(id === undefined ? failed : [id])].filter((each) => !nodes.some((node) => node.id === each));
  const pending = nodes.flatMap((node) =>
    gone.filter((each) => knows(node, each)).map((each) => [node, each] as const),
  );
  // Since Redis 7.2, CLUSTER FORGET spreads by gossip. A member that has already forgotten the node returns an error,
  // so the step fails only if every command fails.
  const results = await Promise.allSettled(
    pending.map(([node, each]) => run(session, node, 'CLUSTER', 'FORGET', each)),
  );
  if (results.length > 0 && results.every(({ status }) => status === 'rejected'))
    throw (results[0] as PromiseRejectedResult).reason;
  return pending[0] === undefined ? { done: true } : { done: false, why: why.StillKnown({ by: pending[0][0].name }) };
};

const scaleUp: ScaleUpDriver = {
  counts: async (session, member) => counts(member, await survey(session)),
  async join(session, { member }) {
    const cluster = await survey(session);
    return perform(session, cluster, nextToJoin(member, cluster));
  },
  async rebalance(session, { newMembers, bytesPerSecond, intervalSeconds }) {
    const cluster = await survey(session);
    const repair = nextToSettle(cluster.nodes) ?? interruptedMove(newMembers, cluster);
    if (repair !== undefined) return perform(session, cluster, repair);
    const silent = session.members.find(({ name }) => !cluster.nodes.some((node) => node.name === name));
    // Without its role, a shard would seem to lack a replica.
    const missing = session.absent[0] ?? silent?.name;
    if (missing !== undefined) throw new Error(`${missing} does not respond`);
    return perform(session, cluster, nextToBalance(newMembers, cluster, bytesPerSecond * intervalSeconds));
  },
  async cancelRebalance(session, { newMembers }) {
    const cluster = await survey(session);
    const leaving = cluster.nodes.flatMap(({ name, leaving }) => (leaving ? name : []));
    const move = interruptedMove([...newMembers, ...leaving], cluster);
    const unserved = whyNotServed(cluster.nodes);
    if (move?.kind !== 'fix' && unserved !== undefined) return { done: false, why: unserved };
    return performMove(session, cluster, move?.kind === 'fix' ? move : undefined);
  },
};

export const redisCluster: DataProfile = {
  name: 'redis-cluster',
  images: ['redis-cluster', 'valkey-cluster', 'redis', 'valkey'],
  // If a configuration file enables the cluster, the profile `redis` detects that and redirects to this profile.
  matches: (container) =>
    imageName(container.image).name.endsWith('-cluster') || /--cluster-enabled[ "']+yes/.test(commandLine(container)),
  unit: 'bytes',
  votes: false,
  verdicts: true,
  whyUnreadable,
  whyDiscarded,
  reports: ['identity', 'writes', 'soleCopies'],
  discover: DISCOVER,
  observe: [],
  // Allow more than the default timeout. One query starts the Redis client several times, and charts often limit the
  // container to a fraction of a core.
  timeoutSeconds: 10,
  driver: { observe, actions: { beforeStop, drain, cancelDrain, afterLeave } },
  scaleUp,
  saveBeforeStop: SAVE_BEFORE_STOP,
  clusterBackup,
};
