// Adds a member to a replica set: hidden and without a vote at first, and like its siblings once it has caught up.
// Each step is a pure function from the members' answers to the next commands.
import type { Task } from '../driver.ts';
import { blockedBy, joining, setOfMember, waitingFor } from '../scale-up-driver.ts';
import { type Observed, type Plan, reconfigure } from './actions.ts';
import type { MemberConfig } from './answer.ts';
import { mongo } from './reasons.ts';
import { type Member, memberFor, type ReplicaSet, replicaSetOf } from './replica-set.ts';

const DONE: Plan = { done: true };
const MAX_VOTERS = 7;
/** The task state that marks an entry as ours. */
const ADDING = 'adding';

/** The members in the same StatefulSet. Their configuration is the model for the new one. */
const siblingsOf = (pod: string, { members }: ReplicaSet): readonly Member[] =>
  members.filter(({ peer }) => peer !== undefined && peer.name !== pod && setOfMember(peer.name) === setOfMember(pod));

function hostFor(pod: string, siblings: readonly Member[]): string | undefined {
  const hosts = siblings.map(({ host, peer }) =>
    host.replace(/[.:].*/, '') === peer?.name ? pod + host.slice(peer.name.length) : undefined,
  );
  return new Set(hosts).size === 1 ? hosts[0] : undefined;
}

/** The role that a caught-up member gets. It is never more likely to lead than any electable sibling. */
function roleAmong(siblings: readonly Member[], otherVoters: number) {
  const configs = siblings.map(({ config }) => config);
  const votes = otherVoters < MAX_VOTERS && configs.some((each) => each.votes > 0) ? 1 : 0;
  const priorities = configs.map((each) => each.priority).filter((priority) => priority > 0);
  return {
    votes,
    hidden: configs.every((each) => each.hidden === true),
    priority: votes === 0 || priorities.length === 0 ? 0 : Math.min(...priorities),
  };
}

/** Whether the implicit default write concern is a majority. With too many arbiters, it is one member. */
function impliesMajority(members: readonly MemberConfig[]): boolean {
  const voters = members.filter(({ votes }) => votes > 0);
  const withData = voters.filter(({ arbiterOnly }) => !arbiterOnly);
  return withData.length === voters.length || withData.length > Math.floor(voters.length / 2) + 1;
}

/** MongoDB refuses a configuration that changes the implicit default write concern, unless a default is set. */
function changesWriteConcern({ config, primary }: ReplicaSet, { answers }: Observed, entry: MemberConfig): boolean {
  const isImplicit = answers.some(({ host, isDefaultImplicit }) => host === primary.host && isDefaultImplicit);
  return isImplicit && impliesMajority(config.members) !== impliesMajority(replacing(config.members, entry));
}

const replacing = (members: readonly MemberConfig[], entry: MemberConfig): readonly MemberConfig[] =>
  members.map((each) => (each.host === entry.host ? entry : each));

const withEntry = (set: ReplicaSet, entry: MemberConfig): Plan =>
  reconfigure(set, replacing(set.config.members, entry));

export function counts({ answers, peers, maxLag }: Observed, pod: string): boolean {
  const set = replicaSetOf(answers, peers, maxLag);
  if ('reason' in set) throw new Error(set.message);
  if (answers.some((each) => each.pod === pod && each.state === 'STANDALONE'))
    throw new Error(mongo.MongoStandalone({}).message);
  const member = memberFor(pod, set, answers);
  if (member === undefined) throw new Error(mongo.MongoMemberUnidentified({}).message);
  if (member === null && !set.committed) throw new Error(mongo.MongoReconfiguring({}).message);
  return member !== null;
}

function add(pod: string, { answers }: Observed, set: ReplicaSet, state: string | undefined): Plan {
  const { state: own, error } = answers.find((each) => each.pod === pod) ?? {};
  if (error !== undefined) return waitingFor(joining.NewMemberSilent({ member: pod, error }));
  if (own === undefined) return waitingFor(joining.NewMemberNotRunning({ member: pod }));
  if (own !== 'REMOVED') return blockedBy(mongo.MongoCannotJoin({ state: own }));
  const siblings = siblingsOf(pod, set);
  const host = hostFor(pod, siblings);
  if (host === undefined || siblings.some(({ config }) => config.arbiterOnly || config.horizons !== undefined))
    return blockedBy(mongo.MongoNoModel({}));
  const adding = waitingFor(joining.AddingWithoutVote({ member: pod }));
  if (state !== ADDING) return { ...adding, state: ADDING };
  const { members } = set.config;
  const _id = Math.max(...members.map((each) => each._id)) + 1;
  const secondaryDelaySecs = Math.min(...siblings.map(({ config }) => config.secondaryDelaySecs ?? 0));
  const delay = secondaryDelaySecs > 0 ? { secondaryDelaySecs } : {};
  const entry = { _id, host, arbiterOnly: false, votes: 0, priority: 0, hidden: true, ...delay };
  return { ...reconfigure(set, [...members, entry]), ...adding };
}

export function join(observed: Observed, { member: pod, state }: Task): Plan {
  const { answers, peers, maxLag } = observed;
  const set = replicaSetOf(answers, peers, maxLag);
  if ('reason' in set) return waitingFor(set);
  if (!set.committed) return waitingFor(mongo.MongoReconfiguring({}));
  const member = memberFor(pod, set, answers);
  if (member === undefined) return blockedBy(mongo.MongoNoModel({}));
  if (member === null) return add(pod, observed, set, state);
  const { config } = member;
  const hasCaughtUp = member.reachable && /^(PRIMARY|SECONDARY|ARBITER)$/.test(member.state) && member.lag <= maxLag;
  if (!hasCaughtUp) return waitingFor(joining.NewMemberCatchingUp({ member: pod }));
  const isOurs = state === ADDING && config.priority === 0;
  if (!isOurs) return DONE;
  const otherVoters = set.members.filter((each) => each !== member && each.config.votes > 0).length;
  const role = roleAmong(siblingsOf(pod, set), otherVoters);
  if (changesWriteConcern(set, observed, { ...config, ...role }))
    return blockedBy(mongo.MongoVoteChangesWriteConcern({}));
  const promoting = waitingFor(joining.GivingVote({ member: pod }));
  // With an arbiter, MongoDB requires that the vote and the priority come in two steps.
  if (config.votes !== role.votes || (config.hidden === true) !== role.hidden)
    return { ...withEntry(set, { ...config, ...role, priority: 0 }), ...promoting };
  return role.priority === 0 ? DONE : { ...withEntry(set, { ...config, ...role }), ...promoting };
}

/** Removes a member that has no vote yet. One that has leaves with the scale-down. */
export function cancelJoin({ answers, peers, maxLag }: Observed, { member: pod, state }: Task): Plan {
  if (state !== ADDING) return DONE;
  const set = replicaSetOf(answers, peers, maxLag);
  if ('reason' in set) return waitingFor(set);
  const member = memberFor(pod, set, answers);
  if (member == null || member.config.votes > 0) return DONE;
  const others = set.config.members.filter(({ host }) => host !== member.host);
  return { ...reconfigure(set, others), ...waitingFor(joining.WithdrawingMember({ member: pod })) };
}
