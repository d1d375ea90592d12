// Each action is a pure function from the members' answers to the next commands.
import type { Reason } from '../../base/reason.ts';
import type { Peer, Step, Task } from '../driver.ts';
import type { Answer, MemberConfig } from './answer.ts';
import type { Command } from './client.ts';
import { mongo } from './reasons.ts';
import { memberFor, type ReplicaSet, replicaSetOf, successors, whyNeeded } from './replica-set.ts';

export interface Observed {
  readonly answers: readonly Answer[];
  readonly peers: readonly Peer[];
  readonly maxLag: number;
}

export interface Plan extends Step {
  readonly commands?: readonly Command[];
}

/** How long a member that is about to stop stays out of elections, unless it restarts sooner. */
const STAND_ASIDE_SECONDS = 120;
/**
 * Before the primary steps down, every secondary except the chosen successor is frozen (kept out of elections) for this
 * long. The freeze must outlast the step-down, but end soon enough for another member to take over if the successor
 * fails.
 */
const FREEZE_SECONDS = 15;
/**
 * How long to wait between freezing members and stepping down. The primary learns which members are frozen from their
 * heartbeats, which are sent every 2 s.
 */
const HEARTBEAT_MS = 2500;

const DONE: Plan = { done: true };
const waiting = (why: Reason): Plan => ({ done: false, why });
const blocked = (why: Reason): Plan => ({ done: false, blocked: true, why });
const freeze = (host: string, seconds: number): Command => ({ host, command: { replSetFreeze: seconds } });

/**
 * Plans a step-down of the primary, without the `force` option. replSetStepDown cannot name a successor, so all
 * electable members except the chosen successor are frozen first.
 */
function stepDown(set: ReplicaSet): Plan {
  const [successor] = successors(set);
  if (successor === undefined) return blocked(mongo.MongoNoSuccessor({}));
  const rivals = set.members.filter(
    (each) => each !== successor && each.state === 'SECONDARY' && each.reachable && each.config.priority > 0,
  );
  const commands = [
    ...rivals.map(({ host }, index) => ({
      ...freeze(host, FREEZE_SECONDS),
      thenWaitMs: index === rivals.length - 1 ? HEARTBEAT_MS : 0,
    })),
    { host: set.primary.host, command: { replSetStepDown: STAND_ASIDE_SECONDS, secondaryCatchUpPeriodSecs: 10 } },
  ];
  return { ...waiting(mongo.MongoSteppingDown({ successor: successor.peer?.name ?? successor.host })), commands };
}

/** Plans to replace the member list. The server refuses if the configuration has changed since Perdure read it. */
export const reconfigure = ({ primary, config }: ReplicaSet, members: readonly MemberConfig[]): Plan => ({
  ...waiting(mongo.MongoReconfiguring({})),
  commands: [
    {
      host: primary.host,
      command: { replSetReconfig: { ...config, version: config.version + 1, members }, maxTimeMS: 15_000 },
    },
  ],
});

const answerOf = ({ answers }: Observed, task: Task): Answer | undefined =>
  answers.find(({ pod }) => pod === task.member);

export function beforeStop(observed: Observed, task: Task): Plan {
  const { answers, peers, maxLag } = observed;
  if (answerOf(observed, task)?.state === 'STANDALONE') return DONE;
  const set = replicaSetOf(answers, peers, maxLag);
  if ('reason' in set) return waiting(set);
  const member = memberFor(task.member, set, answers, task.id);
  if (member == null || set.members.length === 1) return DONE;
  // Record the pod's UID, because `afterStart` unfreezes the member only if the pod has not been replaced.
  const state = member.peer?.pod.metadata.uid ?? '';
  // Skip the step-down if no member can take over. `mayStop` in reports.ts then blocks the restart, unless downtime is
  // allowed.
  if (member === set.primary) return successors(set).length === 0 ? DONE : { ...stepDown(set), state };
  const wouldTakeOver = member.current && member.config.priority > set.primary.config.priority;
  return wouldTakeOver ? { done: true, state, commands: [freeze(member.host, STAND_ASIDE_SECONDS)] } : DONE;
}

/**
 * Ends a member's replSetFreeze, so that the member can be elected again. If that is not possible, the freeze expires
 * by itself.
 */
export function unfreeze(observed: Observed, task: Task): Plan {
  const { state, host } = answerOf(observed, task) ?? {};
  return state === 'SECONDARY' && host !== undefined ? { done: true, commands: [freeze(host, 0)] } : DONE;
}

/** Saves the member's configuration entry, steps the member down if it is the primary, and then removes the entry. */
export function drain(observed: Observed, task: Task): Plan {
  const { answers, peers, maxLag } = observed;
  if (answerOf(observed, task)?.state === 'STANDALONE') return blocked(mongo.MongoStandalone({}));
  const set = replicaSetOf(answers, peers, maxLag);
  if ('reason' in set) return waiting(set);
  const member = memberFor(task.member, set, answers, task.id);
  if (member === undefined) return blocked(mongo.MongoMemberUnidentified({}));
  if (member === null) return set.committed ? DONE : waiting(mongo.MongoReconfiguring({}));
  const needed = whyNeeded(member, set, true);
  if (needed !== null) return blocked(needed);
  if (task.state === undefined)
    return { ...waiting(mongo.MongoStillInReplicaSet({ host: member.host })), state: JSON.stringify(member.config) };
  if (member === set.primary) return stepDown(set);
  return reconfigure(
    set,
    set.config.members.filter(({ host }) => host !== member.host),
  );
}

/**
 * Puts back the configuration entry that `drain` removed. The member is first added with priority 0, and a later call
 * restores its priority. MongoDB requires these two steps in a replica set with an arbiter.
 */
export function cancelDrain(observed: Observed, task: Task): Plan {
  if (task.state === undefined) return DONE;
  const saved: MemberConfig = JSON.parse(task.state);
  const set = replicaSetOf(observed.answers, observed.peers, observed.maxLag);
  if ('reason' in set) return waiting(set);
  if (!set.committed) return waiting(mongo.MongoReconfiguring({}));
  const { members } = set.config;
  const present = members.find(({ host }) => host === saved.host);
  if (present === undefined) {
    const ids = members.map(({ _id }) => _id);
    const _id = ids.includes(saved._id) ? Math.max(...ids) + 1 : saved._id;
    return reconfigure(set, [...members, { ...saved, _id, priority: 0 }]);
  }
  if (present.priority > 0 || saved.priority === 0) return unfreeze(observed, task);
  return reconfigure(
    set,
    members.map((each) => (each === present ? { ...each, priority: saved.priority } : each)),
  );
}
