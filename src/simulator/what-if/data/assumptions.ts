import type { MemberStatus, PolicyStatus } from '../../../operations/base/data-policy.ts';
import { failoverCondition } from '../../../operations/base/failover.ts';
import type { StatefulSet } from '../../../operations/base/observed.ts';
import { databaseOf } from '../../../operations/databases/identify.ts';
import { DATABASES } from '../../../operations/databases/index.ts';
import { containerFor, type DataProfile } from '../../../operations/members/index.ts';
import type { Dialect } from '../../database/dialects.ts';
import type { FailoverBehavior } from '../../database/failover.ts';
import { durationText } from '../print/panels.ts';

export const NEVER = Number.POSITIVE_INFINITY;
const ELECTION_MS = 2_000;
/** The default failover delay of both Patroni (ttl) and Sentinel (down-after-milliseconds). */
const FAILOVER_MS = 30_000;

export const failingOverAfter = (ms: number) => ({ electAfterMs: ms, giveUpAfterMs: ms });

/**
 * Chooses how the simulator models failover for a set's database. The choice depends on the profile, the pod template
 * and the status that the members reported.
 */
export function assumptionsFor(set: StatefulSet, profile: DataProfile | undefined, reported: readonly MemberStatus[]) {
  const votes = profile?.votes ?? databaseOf(set)?.database.votes ?? false;
  const {
    enabledBy,
    afterMs: failoverMs = FAILOVER_MS,
    maxLostWrites: mayLose = NEVER,
    stepsDown = false,
  } = DATABASES.find((each) => profile !== undefined && each.profile?.name === profile.name)?.failover ?? {};
  const leader = reported.find(({ role }) => role === 'leader');
  const hasTerms =
    leader === undefined ? (enabledBy?.test(JSON.stringify(set.spec.template)) ?? true) : leader.term !== undefined;
  const hasFixedLeader = !votes && !hasTerms;
  const unelectedMs = profile?.handOver === undefined || hasFixedLeader ? NEVER : failoverMs;
  const failover: FailoverBehavior = {
    ...failingOverAfter(votes ? ELECTION_MS : unelectedMs),
    lookMs: 250,
    handOverMs: votes ? 100 : 1_000,
    mayLose,
    stepsDown,
    electsByMajority: profile?.forget !== undefined && !hasFixedLeader,
    synchronous: false,
  };
  return { votes, hasFixedLeader, failover };
}

export function assumedText(
  profile: DataProfile | undefined,
  { votes, handsOver }: Dialect,
  failover: FailoverBehavior,
): string {
  const alone = failover.synchronous ? 'the leader and one follower' : 'the leader alone';
  const bound = failover.mayLose === NEVER ? '' : ` to a member at most ${failover.mayLose} writes behind`;
  return [
    profile === undefined ? 'no profile' : `profile ${profile.name}`,
    `100 writes per second, acknowledged by ${votes ? 'a majority' : alone}`,
    failover.electAfterMs === NEVER
      ? 'no failover'
      : `failover after ${durationText(failover.electAfterMs)}${failover.synchronous ? '' : bound}`,
    handsOver ? `a switchover takes ${durationText(failover.handOverMs)}` : 'no switchover',
    ...(failover.stepsDown && failover.electAfterMs !== NEVER ? ['the leader switches over on SIGTERM'] : []),
  ].join('; ');
}

/** Why a database whose DataPolicy turns failover on is known not to be armed. `live` is that policy's real status. */
export function obstacleToFailover(
  set: StatefulSet,
  profile: DataProfile,
  live: { readonly status: PolicyStatus; readonly now: number } | undefined,
): string | undefined {
  if (live !== undefined) {
    const condition = failoverCondition(live.status, live.now);
    return condition?.status === 'True' ? undefined : (condition?.message ?? 'no operator has checked it');
  }
  const { args = [], command = [] } = containerFor(set, profile) ?? {};
  const pattern = DATABASES.find((each) => each.profile?.name === profile.name)?.failover?.unarmableWith;
  const [setting] = pattern?.exec([...command, ...args].join(' ')) ?? [];
  return setting && `its command line has ${setting}`;
}

export const assumedPromotions = (profile: DataProfile | undefined, obstacle: string | undefined): string =>
  [
    `profile ${profile?.name}`,
    ...(obstacle === undefined
      ? [
          '100 writes per second, acknowledged by the leader and a standby while there is one',
          "the operator restarts a lost leader on a standby's volume",
        ]
      : ['100 writes per second, acknowledged by the leader alone', `no failover, because ${obstacle}`]),
  ].join('; ');
