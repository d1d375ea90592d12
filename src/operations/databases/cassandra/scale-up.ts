// A Cassandra node bootstraps by itself. Afterwards the other nodes still store the ranges that they gave to it, until
// `nodetool cleanup` drops them.
import type { Peer, Session, Step } from '../driver.ts';
import {
  blockedBy,
  joining,
  peerNamed,
  type ScaleUpAction,
  type ScaleUpDriver,
  waitingFor,
} from '../scale-up-driver.ts';
import { subjectOf } from './actions.ts';
import { begin, nodetool } from './client.ts';
import { CASSANDRA_REASONS as WHY } from './reasons.ts';
import { entryOf, whyItOwnsTokens, whyOthersNeed, whyUnhealthy } from './verdicts.ts';

const DONE: Step = { done: true };

const counts: ScaleUpDriver['counts'] = async (session, name) => {
  const { cluster, member } = await subjectOf(session, { member: name });
  const why = whyItOwnsTokens(member, cluster);
  if (why?.reason === 'CassandraQueryFailed') throw new Error(why.message);
  // A decommissioned server is also in this mode, for the moment before it refuses to start.
  if (member?.mode === 'STARTING') throw new Error(WHY.CassandraStarting({ mode: member.mode }).message);
  return why !== null;
};

/** A node whose streams have failed keeps running, and never tries again by itself. Its mode stays while it resumes. */
async function resumeBootstrap(session: Session, peer: Peer): Promise<void> {
  const isStreaming = /^Bootstrap /m.test(await nodetool(session, peer, 'netstats'));
  if (!isStreaming) await begin(session, peer, 'bootstrap', 'resume');
}

const join: ScaleUpAction = async (session, task) => {
  const { cluster, member } = await subjectOf(session, task);
  if (member === undefined) return waitingFor(joining.NewMemberNotRunning({ member: task.member }));
  if (member.mode === 'JOINING_FAILED') await resumeBootstrap(session, peerNamed(session, task.member)!);
  if (member.mode !== 'NORMAL') return waitingFor(WHY.CassandraStarting({ mode: member.mode }));
  const why = whyUnhealthy(member, cluster);
  return why === null ? DONE : waitingFor(why);
};

/** A seed, or a node with `auto_bootstrap: false`, takes its tokens without their data. It has recorded no ranges. */
async function hasStreamed(session: Session, peer: Peer): Promise<boolean> {
  const stats = await nodetool(session, peer, 'tablestats', 'system.available_ranges_v2');
  return Number(/Number of partitions \(estimate\): (\d+)/.exec(stats)?.[1]) > 0;
}

const isCleaning = async (session: Session, peer: Peer): Promise<boolean> =>
  /\bCleanup\b/.test(await nodetool(session, peer, 'compactionstats'));

/**
 * Cleans up one node at a time, with one job. The task state names the last node that has finished. A cleanup that
 * outlasts its step goes on in the server, and is then repeated, which skips the SSTables that are clean.
 */
const rebalance: ScaleUpAction = async (session, { newMembers, state = '' }) => {
  const pending = session.members.filter(({ name }) => name > state).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const [peer] = pending;
  if (peer === undefined) return DONE;
  const cleaning = { ...waitingFor(WHY.CassandraCleaningUp({ member: peer.name })), remaining: pending.length };
  if (await isCleaning(session, peer)) return cleaning;
  // During a bootstrap or a decommission, a cleanup would drop ranges that this node is about to own.
  const { cluster, member } = await subjectOf(session, { member: peer.name });
  if (member === undefined || entryOf(member, member) === undefined) throw new Error(`${peer.name} is not in the ring`);
  const unsettled = whyUnhealthy(member, cluster) ?? whyOthersNeed(member, cluster);
  if (unsettled !== null) return waitingFor(unsettled);
  for (const name of state === '' ? newMembers : []) {
    const newcomer = peerNamed(session, name);
    if (newcomer === undefined) return waitingFor(joining.NewMemberNotRunning({ member: name }));
    if (!(await hasStreamed(session, newcomer))) return blockedBy(WHY.CassandraNotBootstrapped({ member: name }));
  }
  return (await begin(session, peer, 'cleanup', '--jobs', '1')) ? { ...cleaning, state: peer.name } : cleaning;
};

const cancelRebalance: ScaleUpAction = async (session, { state = '' }) => {
  const [peer] = session.members.filter(({ name }) => name > state).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  if (peer === undefined || !(await isCleaning(session, peer))) return DONE;
  await nodetool(session, peer, 'stop', 'CLEANUP');
  return waitingFor(WHY.CassandraCleaningUp({ member: peer.name }));
};

export const scaleUp: ScaleUpDriver = { counts, join, rebalance, cancelRebalance };
