import { type DatabaseVerdict, unless } from '../../base/member-facts.ts';
import type { Reason } from '../../base/reason.ts';
import type { Report } from '../driver.ts';
import type { Description, Endpoint, Node } from './answers.ts';
import { CASSANDRA_REASONS as WHY } from './reasons.ts';

/** A member whose server runs. */
export interface Member extends Node {
  readonly name: string;
  /** The ring as this member sees it. Empty until the member has joined. */
  readonly ring: readonly Endpoint[];
  /** The node's operating mode. The mode is queried only if the node does not see itself as UN (Up and Normal). */
  readonly mode: string;
  readonly unsent?: number | null;
  readonly isReceiving?: boolean;
}

export interface Cluster extends Description {
  readonly members: readonly Member[];
}

export const entryOf = ({ address }: Node, { ring }: Member): Endpoint | undefined =>
  ring.find((each) => each.address === address);

/** The other members that are in the ring. A member that has left no longer updates its view of the ring. */
const peersOf = (member: Member | undefined, { members }: Cluster): readonly Member[] =>
  members.filter((each) => each !== member && entryOf(each, each) !== undefined);

const nameAt = (address: string, { members }: Cluster): string =>
  members.find((each) => each.address === address)?.name ?? address;

const releaseOf = ({ version }: Node): string | null => /^\d+\.\d+/.exec(version ?? '')?.[0] ?? null;

/**
 * Whether at least half of the nodes disagree with the member's schema version. Only nodes on the member's Cassandra
 * release are counted, because different releases compute different versions for the same schema.
 */
function hasOddSchema(member: Member, cluster: Cluster): boolean {
  const versions = cluster.members
    .filter((each) => releaseOf(each) === releaseOf(member))
    .flatMap(({ address }) => cluster.schemas.get(address) ?? []);
  const own = cluster.schemas.get(member.address);
  return own !== undefined && versions.filter((version) => version === own).length * 2 <= versions.length;
}

/**
 * Returns the reason why a member is unhealthy. One peer's view is not enough, because a partitioned node sees all
 * other nodes as down. A member counts as down only if it reports itself as down, or if at least half of the members
 * see it as down.
 */
export function whyUnhealthy(member: Member, cluster: Cluster): Reason | null {
  const { name, address } = member;
  if (entryOf(member, member) === undefined) return WHY.CassandraNotInRing({ address });
  if (!member.listening) return WHY.CassandraNotListening({ address });
  const views = [member, ...peersOf(member, cluster)];
  const against = views.filter((view) => entryOf(member, view)?.state !== 'UN');
  const [view] = against;
  if (view !== undefined && (view === member || against.length * 2 >= views.length))
    return WHY.CassandraNotNormal({ node: name, state: entryOf(member, view)?.state ?? 'absent', seenBy: view.name });
  return hasOddSchema(member, cluster) ? WHY.CassandraSchemaDiffers({ nodes: [name] }) : null;
}

/**
 * Returns a reason if the ring cannot spare this member. Any two nodes may share a token range, so all remaining nodes
 * must be up and normal. Each remaining member must confirm that.
 */
export function whyOthersNeed(member: Member, cluster: Cluster): Reason | null {
  const peers = peersOf(member, cluster);
  const id = entryOf(member, member)?.id;
  const isOther = (each: Endpoint): boolean => each.address !== member.address && (each.id === null || each.id !== id);
  // A node that is cut off sees all others as down. A healthy one may be the first to hear of a node's shutdown.
  const isWitness = peers.length === 0 || whyUnhealthy(member, cluster) === null;
  for (const view of isWitness ? [...peers, member] : peers) {
    const odd = view.ring.find((each) => isOther(each) && each.state !== 'UN');
    if (odd) return WHY.CassandraNotNormal({ node: nameAt(odd.address, cluster), state: odd.state, seenBy: view.name });
    const unknown = peers.find((each) => entryOf(each, view) === undefined);
    if (unknown) return WHY.CassandraNotNormal({ node: unknown.name, state: 'absent', seenBy: view.name });
  }
  const nodes = peers.filter((each) => hasOddSchema(each, { ...cluster, members: peers })).map(({ name }) => name);
  return nodes.length === 0 ? null : WHY.CassandraSchemaDiffers({ nodes });
}

/**
 * Returns a reason if a member may still own tokens. `member` is undefined if the member did not respond. Its entry in
 * the other nodes' views of the ring is found as follows:
 * - By address, if the member responded.
 * - Otherwise by its host ID, `id`.
 * - If `id` is unknown too, every entry that belongs to no responding member is assumed to be this member's.
 */
export function whyItOwnsTokens(member: Member | undefined, cluster: Cluster, id?: string): Reason | null {
  const peers = peersOf(member, cluster);
  if (member !== undefined && member.mode !== 'DECOMMISSIONED')
    return WHY.CassandraOwnsTokens({ nodes: [member.name] });
  if (peers.length === 0) return WHY.CassandraQueryFailed({ error: 'no other node is in the ring' });
  const isIts = (each: Endpoint): boolean => {
    if (member !== undefined) return each.address === member.address;
    return id === undefined ? !peers.some(({ address }) => address === each.address) : each.id === id;
  };
  const nodes = [...new Set(peers.flatMap(({ ring }) => ring.filter(isIts).map(({ address }) => address)))];
  return nodes.length === 0 ? null : WHY.CassandraOwnsTokens({ nodes });
}

/** Whether these members account for every node that owns tokens. */
export function ownAllTokens(cluster: Cluster): boolean {
  const members = cluster.members.map((each) => ({
    ...each,
    ring: each.ring.filter(({ state }) => !state.endsWith('J')),
  }));
  return whyItOwnsTokens(undefined, { ...cluster, members }) === null;
}

/** Returns a reason if the other nodes cannot take over a member's tokens with the same redundancy. */
export function whyIrreplaceable(member: Member, cluster: Cluster): Reason | null {
  const own = entryOf(member, member);
  if (own === undefined) return WHY.CassandraNotInRing({ address: member.address });
  const others = member.ring.filter((each) => each !== own);
  const local = others.filter(({ datacenter }) => datacenter === own.datacenter);
  const racks = new Set(local.map(({ rack }) => rack));
  for (const { name: keyspace, datacenter, replicas } of cluster.keyspaces) {
    if (datacenter !== null && datacenter !== own.datacenter) continue;
    const nodes = (datacenter === null ? others : local).length;
    if (replicas > nodes) return WHY.CassandraTooFewNodes({ keyspace, replicas, nodes });
    if (datacenter !== null && !racks.has(own.rack) && replicas > racks.size)
      return WHY.CassandraTooFewRacks({ keyspace, rack: own.rack });
  }
  if (own.load === null) return WHY.CassandraSpaceUnknown({ node: member.name });
  // Require each remaining node in the datacenter to have room for all of the leaving member's data. One node can end
  // up receiving everything, for example if the member has few tokens or its rack has only one other node.
  for (const { name: node, address, free } of peersOf(member, cluster)) {
    if (!local.some((each) => each.address === address)) continue;
    if (free === null) return WHY.CassandraSpaceUnknown({ node });
    if (free < own.load) return WHY.CassandraNoSpace({ node, needed: own.load, free });
  }
  return null;
}

/**
 * Builds the part of a member's report that does not depend on other members. The Cassandra release, such as 4.1, is
 * reported as the data format, because each release changes the system tables.
 */
export function ownReport(member: Member): Report {
  const { mode, version } = member;
  const isStarting = mode === 'STARTING' || mode === 'JOINING';
  return {
    id: entryOf(member, member)?.id ?? null,
    version,
    format: releaseOf(member),
    recovering: isStarting ? { value: true, why: WHY.CassandraStarting({ mode }) } : { value: false },
  };
}

const SYSTEM_KEYSPACES = ['system_auth', 'system_distributed', 'system_traces'];

/** With fewer than three replicas, a quorum needs all of them. A ring of one node has no availability to protect. */
function whyQuorumsFail(member: Member, { keyspaces }: Cluster): Reason | null {
  const own = entryOf(member, member);
  if (own === undefined || member.ring.length === 1) return null;
  const low = keyspaces
    .filter(({ name, datacenter }) => !SYSTEM_KEYSPACES.includes(name) && [null, own.datacenter].includes(datacenter))
    .find(({ replicas }) => replicas === 1 || replicas === 2);
  return low === undefined ? null : WHY.CassandraLowFactor({ keyspace: low.name, replicas: low.replicas });
}

function mayStop(member: Member, cluster: Cluster): DatabaseVerdict {
  const needed = whyOthersNeed(member, cluster);
  const downtime = needed === null ? whyQuorumsFail(member, cluster) : null;
  return downtime === null ? unless(needed) : { ...unless(downtime), downtimeOnly: true };
}

export const reportOf = (member: Member, cluster: Cluster): Report => ({
  ...ownReport(member),
  healthy: unless(whyUnhealthy(member, cluster)),
  mayStop: mayStop(member, cluster),
  mayLeave: unless(whyItOwnsTokens(member, cluster)),
});
