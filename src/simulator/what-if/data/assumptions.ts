import type { MemberStatus } from '../../../operations/base/data-policy.ts';
import type { StatefulSet } from '../../../operations/base/observed.ts';
import { databaseOf } from '../../../operations/databases/identify.ts';
import type { DataProfile } from '../../../operations/members/index.ts';
import type { Dialect } from '../../database/dialects.ts';
import type { Nature } from '../../database/nature.ts';
import { durationText } from '../print/panels.ts';

export const NEVER = Number.POSITIVE_INFINITY;
const ELECTION_MS = 2_000;
/** The default of both Patroni (ttl) and Sentinel (down-after-milliseconds). */
const FAILOVER_MS = 30_000;

interface Known {
  /** The leader can move only where the template has this. */
  readonly movesWith?: RegExp;
  readonly failoverMs?: number;
  readonly mayLose?: number;
  readonly stepsDown?: true;
}

/** What is known of built-in profiles beyond their traits. */
const KNOWN: ReadonlyMap<string, Known> = new Map<string, Known>([
  ['ledger-store', { movesWith: /"LEDGER_HAND_OVER","value":"true"/, failoverMs: NEVER }],
  ['redis', { movesWith: /sentinel/i }],
  // maximum_lag_on_failover is 1 MiB.
  ['patroni', { mayLose: 1024, stepsDown: true }],
  ['etcd', { stepsDown: true }],
]);

export const failingOverAfter = (ms: number) => ({ electAfterMs: ms, giveUpAfterMs: ms });

/** How the database of a set is taken to behave: by the traits of its profile, its template, and what its members said. */
export function assumptionsFor(set: StatefulSet, profile: DataProfile | undefined, said: readonly MemberStatus[]) {
  const votes = profile?.votes ?? databaseOf(set)?.database.votes ?? false;
  const {
    movesWith,
    failoverMs = FAILOVER_MS,
    mayLose = NEVER,
    stepsDown = false,
  } = KNOWN.get(profile?.name ?? '') ?? {};
  const leader = said.find(({ role }) => role === 'leader');
  const hasTerms =
    leader === undefined ? (movesWith?.test(JSON.stringify(set.spec.template)) ?? true) : leader.term !== undefined;
  const hasFixedLeader = !votes && !hasTerms;
  const unelectedMs = profile?.handOver === undefined || hasFixedLeader ? NEVER : failoverMs;
  const nature: Nature = {
    ...failingOverAfter(votes ? ELECTION_MS : unelectedMs),
    lookMs: 250,
    handOverMs: votes ? 100 : 1_000,
    mayLose,
    stepsDown,
    electsByMajority: profile?.forget !== undefined && !hasFixedLeader,
    synchronous: false,
  };
  return { votes, hasFixedLeader, nature };
}

export function assumedText(profile: DataProfile | undefined, { votes, handsOver }: Dialect, nature: Nature): string {
  const alone = nature.synchronous ? 'the leader and one follower' : 'the leader alone';
  const bound = nature.mayLose === NEVER ? '' : ` to a member that lacks at most ${nature.mayLose} writes`;
  return [
    profile === undefined ? 'no profile' : `profile ${profile.name}`,
    `100 writes a second, acknowledged by ${votes ? 'a majority' : alone}`,
    nature.electAfterMs === NEVER
      ? 'no failover'
      : `failover after ${durationText(nature.electAfterMs)}${nature.synchronous ? '' : bound}`,
    handsOver ? `a hand-over takes ${durationText(nature.handOverMs)}` : 'no hand-over',
    ...(nature.stepsDown && nature.electAfterMs !== NEVER ? ['a leader that is stopped hands over by itself'] : []),
  ].join('; ');
}
