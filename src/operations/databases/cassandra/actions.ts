import type { Reason } from '../../base/reason.ts';
import type { Action, Session, Step, Task } from '../driver.ts';
import { parseActivity } from './answers.ts';
import { begin, nodetool, sstableVersions, survey } from './client.ts';
import { hasStoredProgress, restartAfresh } from './progress.ts';
import { CASSANDRA_REASONS as WHY } from './reasons.ts';
import { entryOf, whyIrreplaceable, whyItOwnsTokens, whyOthersNeed } from './verdicts.ts';

const DONE: Step = { done: true };
const blocked = (why: Reason): Step => ({ done: false, blocked: true, why });

/**
 * This task state is stored just before `nodetool decommission` runs, so it means that a decommission may have begun.
 */
const REQUESTED = 'requested';

export async function subjectOf(session: Session, task: Task) {
  const { members, description } = await survey(session);
  if (description instanceof Error) throw description;
  return {
    cluster: { ...description, members },
    member: members.find(({ name }) => name === task.member),
    peer: session.members.find(({ name }) => name === task.member),
  };
}

export const drain: Action = async (session, task) => {
  const { cluster, member, peer } = await subjectOf(session, task);
  if (whyItOwnsTokens(member, cluster, task.id) === null) return DONE;
  if (member === undefined || peer === undefined) return blocked(WHY.CassandraNotRunning({ member: task.member }));
  const { mode } = member;
  if (mode === 'STARTING' || mode === 'JOINING') return { done: false, why: WHY.CassandraStarting({ mode }) };
  const progress: Step = { done: false, why: WHY.CassandraDecommissioning({ unsent: member.unsent ?? null }) };
  if (member.unsent != null || entryOf(member, member) === undefined) return progress;

  // Check the other nodes' capacity only before the first attempt, when the mode is still NORMAL. A later attempt
  // resumes failed streams. By then the other nodes hold part of this node's data, and the check would count that part
  // twice.
  const why = whyOthersNeed(member, cluster) ?? (mode === 'NORMAL' ? whyIrreplaceable(member, cluster) : null);
  if (why !== null) return blocked(why);
  if (task.state !== REQUESTED) return { ...progress, state: REQUESTED };
  if (mode === 'NORMAL' && (await hasStoredProgress(session, peer, 'decommission'))) {
    await restartAfresh(session, peer, 'decommission');
    return { done: false, why: WHY.CassandraStreamingAgain({ member: task.member }) };
  }
  await begin(session, peer, 'decommission').catch((error: Error) => {
    if (!/still decommissioning/.test(error.message)) throw error;
  });
  return progress;
};

/**
 * Cancels a decommission by restarting the node, which is the only way to abort it. The node keeps its tokens and data
 * until it announces that it has left the ring.
 */
export const cancelDrain: Action = async (session, task) => {
  if (task.state !== REQUESTED) return DONE;
  const { cluster, member, peer } = await subjectOf(session, task);
  const waiting: Step = { done: false, why: WHY.CassandraAbortingDecommission({ member: task.member }) };
  const left = blocked(WHY.CassandraAlreadyLeft({ member: task.member }));
  if (member === undefined || peer === undefined)
    return whyItOwnsTokens(undefined, cluster, task.id) === null ? left : waiting;
  if (member.mode === 'NORMAL') return DONE;
  if (member.mode === 'STARTING' || member.mode === 'JOINING') return waiting;
  if (entryOf(member, member) === undefined) return left;
  const why = whyOthersNeed(member, cluster);
  if (why !== null) return blocked(why);
  // Do not restart a node that has sent all its data but has not yet announced that it has left. The node could end up
  // neither in the ring nor decommissioned.
  const { mode, unsent } = parseActivity(await nodetool(session, peer, 'netstats'));
  if (mode === 'LEAVING' && unsent === 0) return waiting;
  await restartAfresh(session, peer, 'decommission');
  return waiting;
};

/**
 * Upgrades the SSTables of one member at a time. A stray SSTable that the server never upgrades would make this action
 * retry the same member forever. To prevent that, the task state names the last member that has finished, and the next
 * call starts after that member.
 */
export const afterRollout: Action = async (session, { state = '' }) => {
  const pending = session.members.filter(({ name }) => name > state).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  for (const [index, peer] of pending.entries()) {
    if ((await sstableVersions(session, peer)).length <= 1) continue;
    // Do not start an SSTable upgrade while an earlier upgrade is running, because the new request would interrupt all
    // running compactions, including that upgrade.
    const isRunning = /upgrade sstables/i.test(await nodetool(session, peer, 'compactionstats'));
    const isComplete = !isRunning && (await begin(session, peer, 'upgradesstables'));
    const why = WHY.CassandraUpgradingSSTables({ member: peer.name });
    return { done: false, why, remaining: pending.length - index, ...(isComplete && { state: peer.name }) };
  }
  return DONE;
};
