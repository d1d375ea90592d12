// The driver for etcd with TLS or authentication. Such a server cannot be queried through `pods/proxy`, so every
// request runs etcdctl in the member's container.
import { unless } from '../../base/member-facts.ts';
import { type Action, askAny, type Driver, type Peer, type Report, type Session, type Step } from '../driver.ts';
import { etcdctl, hex, membersAt, type Status, statusOf } from './client.ts';
import { ETCD_REASONS as WHY } from './reasons.ts';
import { strayVoters } from './stray-voters.ts';
import {
  type Cluster,
  entryOf,
  healthyVoters,
  lagOf,
  leaderIn,
  mayLeave,
  ownReport,
  reportOf,
  whyQuorumNeeds,
} from './verdicts.ts';

/**
 * A follower that is behind the leader's reported position is queried again, up to this many times, to let it catch up.
 * If it has still not reached that position, it counts as lagging.
 */
const MAX_REQUERIES = 8;

async function survey(session: Session) {
  const statuses = new Map<string, Status>();
  const silent = new Map<string, string>();
  const ask = (member: Peer): Promise<unknown> =>
    statusOf(session, member).then(
      (status) => statuses.set(member.name, status),
      (error: Error) => statuses.has(member.name) || silent.set(member.name, error.message),
    );
  await Promise.all(session.members.map(ask));
  const leader = leaderIn(statuses);
  const responding = session.members.filter(({ name }) => statuses.has(name));
  for (let repeat = 0; leader !== undefined && repeat < MAX_REQUERIES; repeat++) {
    const behind = responding.filter(({ name }) => lagOf(statuses.get(name)!, leader) > session.maxLag);
    if (behind.length === 0) break;
    await session.pause();
    await Promise.all(behind.map(ask));
  }
  // Prefer the leader: before 3.5, each member answers from its own copy of the member list.
  const asked = responding.filter(({ name }) => leader === undefined || statuses.get(name) === leader);
  const entries = await askAny(asked, (member) => membersAt(session, member)).catch((error: Error) => error);
  return { statuses, silent, entries, maxLag: session.maxLag };
}

async function clusterOf(session: Session): Promise<Cluster> {
  const { entries, silent, ...rest } = await survey(session);
  if (entries instanceof Error) throw new Error(rest.statuses.size === 0 ? [...silent.values()][0] : entries.message);
  return { ...rest, entries };
}

const observe: Driver['observe'] = async (session) => {
  const { statuses, silent, entries, maxLag } = await survey(session);
  const reports: Record<string, Report> = {};
  for (const [name, error] of silent) reports[name] = { silent: error };
  if (entries instanceof Error) {
    const unknown = unless(WHY.EtcdMembersUnknown({ error: entries.message }));
    for (const [name, status] of statuses)
      reports[name] = { ...ownReport(status), healthy: unknown, mayStop: unknown, mayLeave: unknown };
    return reports;
  }
  const cluster = { statuses, entries, maxLag };
  const pods = [...session.members.map(({ name }) => name), ...session.absent];
  for (const [name, status] of statuses)
    reports[name] = {
      ...reportOf(name, status, cluster),
      ...(status === leaderIn(statuses) && strayVoters(name, status.id, entries, pods)),
    };
  for (const name of silent.keys()) reports[name] = { ...reports[name], mayLeave: mayLeave(name, cluster) };
  return reports;
};

const DONE: Step = { done: true };

/**
 * Moves the leadership away from a member. Returns null if the member is not the leader, or no other member can take
 * over.
 */
async function moveLeader(session: Session, member: string, cluster: Cluster): Promise<Step | null> {
  const from = session.members.find(({ name }) => name === member);
  if (from === undefined || leaderIn(cluster.statuses) !== cluster.statuses.get(member)) return null;
  const able = session.members.filter(
    (each) => each !== from && !each.leaving && healthyVoters(cluster).includes(each.name),
  );
  const to = able.find(({ outdated }) => !outdated) ?? able[0];
  if (to === undefined) return null;
  await etcdctl(session, from, 'move-leader', hex(cluster.statuses.get(to.name)!.id));
  return { done: false, why: WHY.EtcdMovingLeader({ to: to.name }) };
}

const beforeStop: Action = async (session, { member }) =>
  (await moveLeader(session, member, await clusterOf(session))) ?? DONE;

/** `drain` saves this task state before it removes a member, so `cancelDrain` knows that the member may be gone. */
const REMOVING = 'removing';

const drain: Action = async (session, { member, id, state }) => {
  const cluster = await clusterOf(session);
  const entry = entryOf(member, cluster, id);
  if (entry === null) return DONE;
  if (entry === undefined) return { done: false, blocked: true, why: WHY.EtcdMemberUnidentified({ member }) };
  const why = entry.isLearner ? null : whyQuorumNeeds(member, cluster, 'removal');
  if (why !== null) return { done: false, blocked: true, why };
  const pending = { done: false, why: WHY.EtcdStillMember({ member }), state: REMOVING };
  if (state !== REMOVING) return pending;
  const moving = await moveLeader(session, member, cluster);
  if (moving !== null) return moving;
  const others = session.members.filter(({ name }) => name !== member && healthyVoters(cluster).includes(name));
  await askAny(others, (each) => etcdctl(session, each, 'member', 'remove', hex(entry.id)));
  return pending;
};

/**
 * Cancels a drain, or reports it as blocked if the member has already been removed. A removal cannot be undone: etcd
 * never accepts the old member ID again, and a new ID needs an empty volume.
 */
const cancelDrain: Action = async (session, { member, id, state }) => {
  if (state !== REMOVING || entryOf(member, await clusterOf(session), id)) return DONE;
  return { done: false, blocked: true, why: WHY.EtcdAlreadyRemoved({ member }) };
};

export const secureDriver: Driver = { observe, actions: { beforeStop, drain, cancelDrain } };
