import { unknown } from '../../base/fact.ts';
import { unless } from '../../base/member-facts.ts';
import type { Reason } from '../../base/reason.ts';
import type { Report } from '../driver.ts';
import { mysql } from '../mysql/reasons.ts';
import { bootstrapAdvice } from './bootstrap.ts';
import type { Node } from './node.ts';
import { galera } from './reasons.ts';

const isSynced = ({ state }: Node): boolean => state === 'Synced';
const isDonor = ({ state }: Node): boolean => state.startsWith('Donor');
const viewOf = ({ history, server }: Node): string => `${history} ${server?.view} ${server?.size}`;

/**
 * Whether a member belongs to this component but reports an outdated membership view. That happens while the member's
 * applier is paused or busy.
 */
function lagsBehind(node: Node, [first, ...others]: readonly Node[]): boolean {
  if (first?.server === undefined || isSynced(node) || node.history !== first.history) return false;
  return Number(node.server?.view) < Number(first.server.view) && others.length + 1 < first.server.size;
}

/**
 * Groups the members by primary component, Galera's term for a group that has a quorum.
 *
 * Members of one component have the same history UUID and view ID, and each has a different `wsrep_local_index`. The
 * index is compared to catch two members that were bootstrapped separately. They can have the same UUID and view ID,
 * but then they have the same index too.
 */
function primaryComponents(nodes: readonly Node[]): readonly (readonly Node[])[] {
  const components: Node[][] = [];
  const primary = nodes.filter(({ server, history }) => server?.isPrimary && history !== undefined);
  for (const node of primary.toSorted((a, b) => Number(b.server?.view) - Number(a.server?.view))) {
    const isPeer = (other: Node): boolean =>
      viewOf(other) === viewOf(node) && other.server?.index !== node.server?.index;
    const component = components.find((members) => members.every(isPeer) || lagsBehind(node, members));
    if (component === undefined) components.push([node]);
    else component.push(node);
  }
  return components;
}

/**
 * Galera has no leader, since every member accepts writes, but backups and the leader Service need a single target. So
 * this function picks a Synced member, preferably a writable one, to report as the leader.
 */
const leaderIn = (component: readonly Node[]): Node | undefined =>
  component.find((node) => isSynced(node) && node.server?.lockedBy === undefined) ?? component.find(isSynced);

/**
 * Returns the number of transactions by which a member outside the primary component is ahead of that component. A
 * member can be ahead if the wrong member was bootstrapped.
 */
function surplusOf(node: Node, component: readonly Node[]): number {
  const positions = component.flatMap(({ history, seqno }) => (history === node.history ? (seqno ?? []) : []));
  return positions.length === 0 ? 0 : Math.max(0, (node.seqno ?? 0) - Math.max(...positions));
}

/** Whether the answers contradict each other, which also happens if the membership changes between two answers. */
export function disagree(nodes: readonly Node[]): boolean {
  const [component = [], second] = primaryComponents(nodes);
  return second !== undefined || nodes.some((node) => surplusOf(node, component) > 0);
}

function ownFacts({ server, history, seqno }: Node, isLeader: boolean): Report {
  const setting = server?.lockedBy;
  return {
    role: isLeader ? 'leader' : server?.isPrimary ? 'follower' : null,
    identity:
      history === undefined
        ? unknown('it has no cluster UUID')
        : { id: history, ...(seqno !== undefined && { position: seqno }) },
    writes: isLeader ? { refusal: setting === undefined ? null : mysql.MysqlReadOnly({ setting }) } : null,
    ...(server && {
      version: server.version,
      format: server.version.replace(/\.\d+$/, ''),
      directory: server.directory,
    }),
  };
}

const refusals = (why: Reason): Report => ({ healthy: unless(why), mayStop: unless(why), mayLeave: unless(why) });

function verdictsOf(node: Node, component: readonly Node[], pods: number, leaving: readonly string[]): Report {
  const { state, history, server } = node;
  const synced = component.filter(isSynced);
  const others = synced.filter((each) => each !== node);
  const voters = component[0]?.server?.size ?? null;
  const members = Math.max(pods, voters ?? 0);
  // If the primary component has at most half of the pods, an outside member may hold transactions that the component
  // lacks. Comparing sequence numbers cannot rule that out. Suppose that only the outside member has transaction 101.
  // The component gives its own next transaction the number 101 too, and both sides then look equal.
  const leftOut = state === 'non-Primary' && (voters ?? 0) <= pods / 2 ? galera.GaleraLeftOut({}) : null;
  const unsynced = synced.includes(node) ? null : (leftOut ?? galera.GaleraMemberState({ state }));
  const needed =
    members === 1 || others.length > members / 2 ? null : galera.GaleraMajority({ remaining: others.length, members });
  // A change of membership can return a desynced member to flow control. If a lock has paused its applier, all writes
  // then wait for that lock.
  const donor = unsynced === null ? component.find(isDonor) : undefined;
  const stall = donor === undefined ? null : galera.GaleraPeerDesynced({ member: donor.name });
  const lastCopy = others.some(({ name }) => !leaving.includes(name)) ? null : galera.GaleraLastCopy({});
  const localTables = server?.localTables ? galera.GaleraLocalTables({ count: server.localTables }) : null;
  const ahead = surplusOf(node, component);
  const hasOtherData = ahead > 0 || leftOut !== null || (history !== undefined && history !== component[0]?.history);
  return {
    voters,
    // Backups and restarts detect diverged data by comparing each follower with the leader, and skip members that have
    // no role. So report a member with different data as a follower, even while it is stopped.
    ...(hasOtherData && { role: 'follower' }),
    ...(ahead > 0 && { ahead }),
    ...(localTables && { notices: [{ severity: 'risk', why: localTables }] }),
    healthy: unless(unsynced),
    recovering: unsynced !== null && state.startsWith('Join') ? { value: true, why: unsynced } : { value: false },
    // Stopping a donor would abort the state transfer that it serves.
    mayStop: isDonor(node)
      ? unless(unsynced)
      : { ...unless(needed ?? stall), ...(needed && { downtimeOnly: synced.length === members }) },
    mayLeave: unless(unsynced ?? lastCopy ?? localTables ?? stall),
  };
}

/** Builds a report for each member that answered. `pods` lists all pods that should exist, even unresponsive ones. */
export function galeraReports(
  nodes: readonly Node[],
  pods: readonly string[],
  leaving: readonly string[],
): Record<string, Report> {
  const components = primaryComponents(nodes);
  const leaders = components.map(leaderIn);
  const judge = (node: Node): Report => {
    if (components.length > 1) return refusals(galera.GaleraViewsDiffer({}));
    if (components[0] !== undefined) return verdictsOf(node, components[0], pods.length, leaving);
    const advice = bootstrapAdvice(nodes, pods);
    return { ...refusals(advice), writes: { refusal: advice } };
  };
  return Object.fromEntries(
    nodes.map((node) => [
      node.name,
      { ...ownFacts(node, leaders.includes(node)), service: node.service, ...judge(node) },
    ]),
  );
}
