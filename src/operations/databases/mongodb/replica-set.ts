import type { Reason } from '../../base/reason.ts';
import type { Peer } from '../driver.ts';
import type { Answer, Config, MemberConfig, Progress } from './answer.ts';
import { mongo } from './reasons.ts';

/** A configured member, which may run outside the queried StatefulSets. */
export interface Member extends Progress {
  readonly config: MemberConfig;
  /** The member's pod. Undefined if the pod did not answer. */
  readonly peer: Peer | undefined;
  /** The member's lag in seconds, not counting its configured delay. */
  readonly lag: number;
  /** True if the member is the primary, or is a secondary that has caught up and has no configured delay. */
  readonly current: boolean;
}

/** The replica set as its primary sees it. */
export interface ReplicaSet {
  readonly primary: Member;
  readonly members: readonly Member[];
  readonly config: Config;
  readonly committed: boolean;
  readonly defaultW: string | number | undefined;
}

/**
 * The lag that is tolerated on top of a member's configured delay. An idle primary only writes a no-op every 10 s, so
 * the measured lag moves in steps of 10 s. This allows for two such steps.
 */
const DELAY_SLACK_SECONDS = 20;

export const newestTerm = (answers: readonly Answer[]): number => Math.max(0, ...answers.map(({ term = 0 }) => term));

/**
 * Selects the answers that come from the same replica set as a pod. The answers of a sharded cluster cover several
 * replica sets. A pod that is down cannot name its replica set, so the name is taken from any pod of its StatefulSet.
 */
export function answersAbout(pod: string, answers: readonly Answer[]): readonly Answer[] {
  if (new Set(answers.flatMap(({ setName }) => setName ?? [])).size < 2) return answers;
  const statefulSet = (name: string): string => name.replace(/-\d+$/, '');
  const named = (name: string): string | undefined =>
    answers.find((each) => each.setName && statefulSet(each.pod ?? '') === statefulSet(name))?.setName;
  return answers.filter((each) => (each.pod === undefined ? each.setName : named(each.pod)) === named(pod));
}

/** The replica set, or the reason why its state cannot be determined. */
export function replicaSetOf(answers: readonly Answer[], peers: readonly Peer[], maxLag: number): ReplicaSet | Reason {
  const distinct = (key: (answer: Answer) => string | undefined): number =>
    new Set(answers.flatMap((answer) => key(answer) ?? [])).size;
  if (distinct(({ setName }) => setName) > 1 || distinct(({ config }) => config?.settings?.replicaSetId?.$oid) > 1)
    return mongo.MongoSeparateDatabases({});
  const leader = answers.find(({ state, term }) => state === 'PRIMARY' && term === newestTerm(answers));
  if (leader?.config === undefined) return mongo.MongoNoPrimary({});
  const members = leader.config.members.map((config): Member => {
    const { host, secondaryDelaySecs: delay = 0 } = config;
    const progress = leader.members?.find((each) => each.host === host);
    const { state = 'UNKNOWN', reachable = false, behind = 0 } = progress ?? {};
    const lag = delay > 0 ? Math.max(0, behind - delay - DELAY_SLACK_SECONDS) : behind;
    const answer = answers.find((each) => each.host === host && each.pod !== undefined);
    const serves = reachable && [state, answer?.state ?? state].every((each) => /^(PRIMARY|SECONDARY)$/.test(each));
    const peer = peers.find(({ name }) => name === answer?.pod);
    return { host, state, reachable, behind, config, peer, lag, current: serves && delay === 0 && lag <= maxLag };
  });
  const primary = members.find(({ host }) => host === leader.host);
  if (primary === undefined) return mongo.MongoNoPrimary({});
  return { primary, members, config: leader.config, committed: leader.committed === true, defaultW: leader.defaultW };
}

/**
 * Finds a pod's entry in the replica set configuration. Returns null if the pod has no entry, and undefined if that is
 * unknown. The entry is looked up by the first of these that is available:
 * - the host name that the pod reports
 * - the host name in `id`
 * - a host name inferred from the other pods' DNS names
 */
export function memberFor(
  pod: string,
  set: ReplicaSet,
  answers: readonly Answer[],
  id?: string,
): Member | null | undefined {
  const answer = answers.find((each) => each.pod === pod);
  const known = answer?.host ?? id;
  if (known !== undefined) return set.members.find(({ host }) => host === known) ?? null;
  const label = (host: string): string => host.replace(/[.:].*/, '');
  const named = set.members.flatMap(({ host, peer }) => (peer?.name === label(host) ? host : []));
  const unclaimed = set.members.filter(({ peer }) => peer === undefined);
  const candidates = unclaimed.filter(({ host }) => label(host) === pod);
  const sibling = candidates.find(({ host }) => named.some((each) => host === pod + each.slice(label(each).length)));
  if (sibling !== undefined || candidates.length > 0) return sibling;
  const usesPodNames = named.length > 0 && named.length === set.members.length - unclaimed.length;
  return usesPodNames || unclaimed.length === 0 || answer?.state === 'REMOVED' ? null : undefined;
}

/**
 * The members that could take over from the primary, best first. Members with a higher priority come first, because
 * they would take over later anyway.
 */
export function successors({ members, primary }: ReplicaSet): readonly Member[] {
  const rank = ({ peer }: Member): number => (peer === undefined ? 2 : Number(peer.outdated));
  const byName = (a: Member, b: Member): number =>
    (a.peer?.name ?? a.host).localeCompare(b.peer?.name ?? b.host, 'en', { numeric: true });
  return members
    .filter((each) => each !== primary && each.current && each.config.priority > 0 && !each.peer?.leaving)
    .toSorted((a, b) => b.config.priority - a.config.priority || rank(a) - rank(b) || byName(a, b));
}

/**
 * Returns a reason if the other members could not keep a primary and acknowledge writes without this member. By
 * default, the check assumes that the member is down but still configured, as in a restart. If `removed` is true, it
 * assumes that the member has left the configuration, which can lower the majority.
 */
export function whyNeeded(member: Member, set: ReplicaSet, removed = false): Reason | null {
  const configured = set.members.filter((each) => !removed || each !== member);
  if (!removed && configured.length === 1) return null;
  const voters = configured.filter(({ config }) => config.votes > 0);
  const majority = Math.floor(voters.length / 2) + 1;
  if (member === set.primary && successors(set).length === 0) return mongo.MongoNoSuccessor({});
  const remaining = voters.filter(
    (each) => each !== member && each.reachable && !/^(STARTUP|REMOVED)$/.test(each.state),
  );
  if (member.config.votes > 0 && remaining.length < majority)
    return mongo.MongoElectionMajority({ remaining: remaining.length, voters: voters.length, majority });

  const byCount = typeof set.defaultW === 'number' && set.defaultW > 1 ? set.defaultW : undefined;
  const writers = (byCount === undefined ? voters : configured).filter(({ config }) => !config.arbiterOnly);
  if (member.config.arbiterOnly || (byCount === undefined && member.config.votes === 0)) return null;
  const others = writers.filter((each) => each !== member);
  const needed = byCount ?? Math.min(majority, writers.length);
  // With a default write concern of `w: 1`, it is enough that all the other data-bearing members are current, even if
  // they are not a majority. The typical case is a primary, a secondary and an arbiter. If we insisted on a majority
  // there, neither the primary nor the secondary could ever restart.
  const required = (set.defaultW ?? 1) === 1 ? Math.min(needed, others.length) : needed;
  const unavailable = others.filter(({ current }) => !current).map(({ peer, host }) => peer?.name ?? host);
  const current = others.length - unavailable.length;
  return current >= required ? null : mongo.MongoWriteMajority({ remaining: current, majority: needed, unavailable });
}

/** A member that is this far behind does not acknowledge a write within a client's usual timeout. */
const STALLED_SECONDS = 30;

/**
 * Returns a reason if writes with the default write concern are not acknowledged. An arbiter's vote can keep a primary
 * elected even though too few secondaries are left to acknowledge writes.
 */
export function whyUnacknowledged({ members, defaultW = 1 }: ReplicaSet): Reason | null {
  const counted = members.filter(({ config }) => typeof defaultW === 'number' || config.votes > 0);
  const writers = counted.filter(({ config }) => !config.arbiterOnly);
  const needed = typeof defaultW === 'number' ? defaultW : Math.min(Math.floor(counted.length / 2) + 1, writers.length);
  const up = writers.filter(({ reachable, behind }) => reachable && behind <= STALLED_SECONDS).length;
  return up < needed ? mongo.MongoWriteConcernUnmet({ up, needed }) : null;
}
