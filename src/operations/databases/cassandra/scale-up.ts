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
import { begin, memberOf, nodetool } from './client.ts';
import {
  bootstrapStatistics,
  forgetAndRestart,
  hasInheritedProgress,
  hasStoredProgress,
  mayHaveSkippedRanges,
  restartAfresh,
} from './progress.ts';
import { CASSANDRA_REASONS as WHY } from './reasons.ts';
import { entryOf, type Member, ownAllTokens, whyItOwnsTokens, whyOthersNeed, whyUnhealthy } from './verdicts.ts';

const DONE: Step = { done: true };

const counts: ScaleUpDriver['counts'] = async (session, name) => {
  const { cluster, member } = await subjectOf(session, { member: name });
  const why = whyItOwnsTokens(member, cluster);
  if (why?.reason === 'CassandraQueryFailed') throw new Error(why.message);
  // A decommissioned server is also in this mode, for the moment before it refuses to start.
  if (member?.mode === 'STARTING') throw new Error(WHY.CassandraStarting({ mode: member.mode }).message);
  return why !== null;
};

/** Cassandra 4 stays in the mode JOINING after a failure, but finishes its start. */
async function hasGivenUp(session: Session, peer: Peer): Promise<boolean> {
  const isSet = async (attribute: string): Promise<boolean> => {
    const bean = ['-b', 'org.apache.cassandra.db:type=StorageService', '-f', attribute];
    return /^true$/m.test(await nodetool(session, peer, 'sjk', 'mx', '-mg', ...bean));
  };
  // In this order, a bootstrap that succeeds between the two queries does not look like a failure.
  return (await isSet('DaemonSetupCompleted')) && isSet('BootstrapMode');
}

/** Finds the records that the start has replayed. A bootstrap that has just succeeded has its last ones in the memtable. */
async function hasReplayedProgress(session: Session, peer: Peer): Promise<boolean> {
  if (!(await hasStoredProgress(session, peer, 'bootstrap'))) return false;
  return /Memtable cell count: 0$/m.test(await bootstrapStatistics(session, peer));
}

/** A node whose streams have failed keeps running, and never tries again by itself. */
async function mustBootstrapAgain(session: Session, peer: Peer, member: Member): Promise<boolean> {
  if (member.isReceiving) return false;
  if (member.mode !== 'JOINING') return member.mode === 'JOINING_FAILED';
  if (await hasReplayedProgress(session, peer)) return true;
  return member.version?.startsWith('4.') === true && hasGivenUp(session, peer);
}

/** Cassandra 5 exits soon after such a start, so this asks only the other members. */
async function hasRestartedHalfway(session: Session, peer: Peer): Promise<boolean> {
  if (peer.ready || !(await hasInheritedProgress(session, peer))) return false;
  const others = { ...session, members: session.members.filter((each) => each !== peer) };
  return ownAllTokens((await subjectOf(others, { member: peer.name })).cluster);
}

const join: ScaleUpAction = async (session, task) => {
  const notRunning = waitingFor(joining.NewMemberNotRunning({ member: task.member }));
  const restarting = waitingFor(WHY.CassandraStreamingAgain({ member: task.member }));
  const peer = peerNamed(session, task.member);
  if (peer === undefined) return notRunning;
  if (await hasRestartedHalfway(session, peer)) {
    await forgetAndRestart(session, peer, 'bootstrap');
    return restarting;
  }
  const own = await memberOf(session, peer).catch((error: Error) => error);
  if (own instanceof Error) return waitingFor(joining.NewMemberSilent({ member: task.member, error: own.message }));
  if (await mustBootstrapAgain(session, peer, own)) {
    await restartAfresh(session, peer, 'bootstrap');
    return restarting;
  }
  if (own.mode !== 'NORMAL') return waitingFor(WHY.CassandraStarting({ mode: own.mode }));
  const { cluster, member } = await subjectOf(session, task);
  if (member === undefined) return notRunning;
  const why = whyUnhealthy(member, cluster);
  return why === null ? DONE : waitingFor(why);
};

/** A seed, or a node with `auto_bootstrap: false`, takes its tokens without their data. It has recorded no ranges. */
async function hasStreamed(session: Session, peer: Peer): Promise<boolean> {
  const stats = await bootstrapStatistics(session, peer);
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
    const node = cluster.members.find((each) => each.name === name);
    if (newcomer === undefined || node === undefined) return waitingFor(joining.NewMemberNotRunning({ member: name }));
    if (!(await hasStreamed(session, newcomer))) return blockedBy(WHY.CassandraNotBootstrapped({ member: name }));
    if (await mayHaveSkippedRanges(session, newcomer, node))
      return blockedBy(WHY.CassandraBootstrapInDoubt({ member: name }));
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
