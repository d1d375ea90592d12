// Whether the masters of a Redis Cluster hold all its data, and where a restore puts each shard.
import { isUnknown } from '../../../base/fact.ts';
import { mastersIn, type Node, replicasOf, SLOTS } from '../cluster/nodes.ts';
import { whyMigrating } from '../cluster/verdicts.ts';

/** The RDB file and slot ranges of each shard. This is stored in backups, so later releases must be able to read it. */
export interface Index {
  readonly shards: readonly { readonly file: string; readonly slots: readonly string[] }[];
}

export const inSlotOrder = (nodes: readonly Node[]): readonly Node[] =>
  mastersIn(nodes).toSorted((a, b) => Number.parseInt(a.ranges[0]!, 10) - Number.parseInt(b.ranges[0]!, 10));

/** Whether a replica may have writes that its master lacks, as after the master has restarted without its data. */
function hasDiverged({ identity: own, keys, linkUp, offset }: Node, { identity }: Node): boolean {
  if (linkUp || keys === 0 || isUnknown(own)) return false;
  if (isUnknown(identity)) return true;
  return own.id !== identity.id && !(own.id === identity.parent?.id && offset <= identity.parent.until);
}

/** Returns why a backup of the masters could miss some of the cluster's data, or undefined if it would be complete. */
export function whyNotWhole(nodes: readonly Node[]): string | undefined {
  const masters = mastersIn(nodes);
  const [migrating] = nodes.flatMap((node) => whyMigrating(node) ?? []);
  if (migrating !== undefined) return migrating.message;
  for (const master of masters) {
    const { id, name, ranges, loading } = master;
    if (loading) return `${name} is loading its data set`;
    const doubter = masters.find(({ view }) => view.find((each) => each.id === id)?.ranges.join() !== ranges.join());
    if (doubter !== undefined) return `${name} and ${doubter.name} disagree about which slots ${name} serves`;
    const ahead = replicasOf(master, nodes).find((replica) => hasDiverged(replica, master));
    if (ahead !== undefined)
      return `${name} may not hold the current data: its replica ${ahead.name} has keys from another replication stream`;
  }
  const sum = (entries: readonly { slots: number }[]): number => entries.reduce((all, { slots }) => all + slots, 0);
  const unserved = SLOTS - sum(masters);
  if (unserved === 0) return undefined;
  return masters.some(({ view }) => sum(view) === sum(masters))
    ? `${unserved} slots are not assigned to any master. Run redis-cli --cluster fix`
    : `no member that responds serves ${unserved} of the slots. Their master is down, or in another StatefulSet, which is not supported`;
}

/**
 * Detects keys that a master holds in a slot that it does not serve, as after an abandoned migration. After a restore,
 * the master would claim that slot at startup, and the real owner would delete its own keys in the slot. `counts` has
 * the master's number of keys in each slot, one per line.
 */
export function whyStrayKeys({ name, ranges }: Node, counts: string): string | undefined {
  const lines = counts.trim().split('\n');
  if (lines.length !== SLOTS || !lines.every((line) => /^\d+$/.test(line)))
    return `${name} did not count the keys of its slots: ${lines[0]}`;
  for (const [first = 0, last = first] of ranges.map((range) => range.split('-').map(Number)))
    lines.fill('0', first, last + 1);
  const slot = lines.findIndex((line) => line !== '0');
  return slot < 0
    ? undefined
    : `${name} has keys in slot ${slot}, which it does not serve. Run redis-cli --cluster fix with --cluster-search-multiple-owners`;
}

/**
 * Detects slot moves during the backup, after which a key may be in no shard's copy or in two copies. Comparing epochs
 * also catches a slot that moved away and back, because a master raises its epoch whenever it imports a slot.
 */
export function whyChanged(before: readonly Node[], after: readonly Node[]): string | undefined {
  const stateOf = ({ id, runId, epoch, ranges }: Node): string => [id, runId, epoch, ranges].join();
  const changed = mastersIn(before).find((master) => !after.some((each) => stateOf(each) === stateOf(master)));
  return changed === undefined
    ? whyNotWhole(after)
    : `${changed.name} stopped, failed over or had its slots changed during the copy. Try again`;
}

/**
 * Assigns a restored member to a shard. `position` is its index in the list of members. With three shards, members 0 to
 * 2 are the masters, member 3 replicates member 0, and so on.
 */
export const shardOf = (position: number, { shards }: Index): number => position % shards.length;

/** Builds the nodes.conf of a restored member. It lists only the member itself, with its slots if it is a master. */
export function nodesFile(id: string, position: number, { shards }: Index): string {
  const own = [id, ':0@0 myself,master - 0 0', position + 1, 'connected', ...(shards[position]?.slots ?? [])];
  return `${own.join(' ')}\nvars currentEpoch ${position + 1} lastVoteEpoch 0`;
}

/**
 * How many shards are copied at the same time. Each copy has its own upload buffers, so this number limits the backup's
 * memory use.
 */
const COPIES_AT_ONCE = 3;

/**
 * Groups the shards that are copied at the same time. `hosts` has the Kubernetes node of each shard's master. A master forks to write
 * its snapshot, which can double its memory, so masters on the same node take turns.
 */
export function copyRounds(hosts: readonly (string | undefined)[]): readonly (readonly number[])[] {
  const rounds: number[][] = [];
  for (const [shard, host] of hosts.entries()) {
    const round = rounds.find((each) => each.length < COPIES_AT_ONCE && each.every((other) => hosts[other] !== host));
    if (round === undefined) rounds.push([shard]);
    else round.push(shard);
  }
  return rounds;
}
