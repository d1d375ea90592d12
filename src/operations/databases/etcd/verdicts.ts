import { type DatabaseVerdict, unless, YES } from '../../base/member-facts.ts';
import type { Reason } from '../../base/reason.ts';
import type { Report } from '../driver.ts';
import type { Entry, Status } from './client.ts';
import { ETCD_REASONS as WHY } from './reasons.ts';

export interface Cluster {
  /** The members that responded, by pod name. */
  readonly statuses: ReadonlyMap<string, Status>;
  readonly entries: readonly Entry[];
  readonly maxLag: number;
}

/** The member that leads the newest term. */
export function leaderIn(statuses: Cluster['statuses']): Status | undefined {
  const term = Math.max(...[...statuses.values()].map((each) => each.term));
  return [...statuses.values()].find((each) => each.leader === each.id && each.term === term);
}

/** The number of entries that the leader had committed and this member has not applied. */
export const lagOf = (status: Status, leader: Status): number =>
  status === leader ? 0 : Math.max(0, leader.received - status.applied);

export function whyUnhealthy(member: string, { statuses, entries, maxLag }: Cluster): Reason | null {
  const [status, leader] = [statuses.get(member), leaderIn(statuses)];
  if (!entries.some(({ id }) => id === status?.id)) return WHY.EtcdNotMember({ member });
  if (leader === undefined || status?.leader !== leader.id) return WHY.EtcdNoLeader({ member });
  if (status.isCorrupt) return WHY.EtcdCorrupt({ member });
  const lag = lagOf(status, leader);
  return lag > maxLag ? WHY.EtcdLagging({ lag }) : null;
}

/** The pods of the voters that are healthy. */
export const healthyVoters = (cluster: Cluster): readonly string[] =>
  [...cluster.statuses]
    .filter(([, { id }]) => cluster.entries.some((each) => each.id === id && !each.isLearner))
    .flatMap(([name]) => (whyUnhealthy(name, cluster) === null ? name : []));

const votersIn = ({ entries }: Cluster): number => entries.filter(({ isLearner }) => !isLearner).length;

/** Checks that the other voters form a majority while this voter restarts, or after it is removed. */
export function whyQuorumNeeds(member: string, cluster: Cluster, purpose: 'restart' | 'removal'): Reason | null {
  const voters = votersIn(cluster) - (purpose === 'removal' ? 1 : 0);
  const caughtUp = healthyVoters(cluster).filter((name) => name !== member).length;
  const needed = Math.floor(voters / 2) + 1;
  return caughtUp >= needed ? null : WHY.EtcdQuorumAtRisk({ voters, caughtUp, needed });
}

/**
 * A pod's entry in etcd's member list. Null if the pod has no entry, and undefined if that is unknown. Entries are
 * matched by ID first, and then by the pod's name. The name is needed because a start script may add a removed member
 * again under a new ID.
 */
export function entryOf(member: string, { statuses, entries }: Cluster, known?: string): Entry | null | undefined {
  const id = statuses.get(member)?.id ?? known;
  const others = [...statuses].filter(([name]) => name !== member);
  const unclaimed = entries.filter((each) => !others.some(([, status]) => status.id === each.id));
  const own = unclaimed.find((each) => each.id === id) ?? unclaimed.find(({ name }) => name === member);
  if (own !== undefined || id !== undefined) return own ?? null;
  const areNamedAfterPods = others.every(([pod, status]) => entries.some((e) => e.id === status.id && e.name === pod));
  return unclaimed.every(({ name }) => areNamedAfterPods && name !== '') ? null : undefined;
}

export function mayLeave(member: string, cluster: Cluster): DatabaseVerdict {
  const entry = entryOf(member, cluster);
  if (entry === null) return YES;
  return unless(entry === undefined ? WHY.EtcdMemberUnidentified({ member }) : WHY.EtcdStillMember({ member }));
}

function mayStop(member: string, cluster: Cluster): DatabaseVerdict {
  const entry = entryOf(member, cluster);
  const why = entry === null || entry?.isLearner ? null : whyQuorumNeeds(member, cluster, 'restart');
  const voters = votersIn(cluster);
  const areOthersHealthy = healthyVoters(cluster).filter((name) => name !== member).length === voters - 1;
  return why !== null && areOthersHealthy ? { value: false, why, downtimeOnly: true } : unless(why);
}

/**
 * Returns the version of a member's data format. Older etcd releases refuse to start on that data.
 *
 * Uses the member's `storageVersion` if it reports one. The fallback is etcd's cluster version: the lowest minor
 * version among all members.
 */
function formatOf(status: Status, { statuses, entries }: Cluster): string | null {
  const minor = (version: string): string => version.split('.').slice(0, 2).join('.');
  if (status.storageVersion !== null) return minor(status.storageVersion);
  const versions = [...statuses.values()].map(({ version }) => minor(version));
  return versions.length < entries.length
    ? null
    : versions.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))[0]!;
}

/** The facts that follow from a member's own status, without the member list or the other members' statuses. */
export const ownReport = ({ id, leader, term, received, applied, version, cluster, writes }: Status): Report => ({
  identity: { id: cluster, position: received },
  writes: leader === id ? writes : null,
  ...{ id, term, received, applied, version },
  role: leader === id ? 'leader' : 'follower',
});

export function reportOf(member: string, status: Status, cluster: Cluster): Report {
  const leader = leaderIn(cluster.statuses);
  return {
    ...ownReport(status),
    ...(entryOf(member, cluster)?.isLearner && { role: null, learner: true }),
    ...(leader && { lag: lagOf(status, leader) }),
    voters: votersIn(cluster),
    format: formatOf(status, cluster),
    healthy: unless(whyUnhealthy(member, cluster)),
    mayStop: mayStop(member, cluster),
    mayLeave: mayLeave(member, cluster),
  };
}
