// The safety facts of Redis and Valkey, from INFO and writes.sh.

import { type Unknown, unknown } from '../../base/fact.ts';
import { commandLine } from '../../base/facts/settings.ts';
import {
  type Commit,
  type Identity,
  type Link,
  type MemberFacts,
  type Notice,
  type SoleCopies,
  soleCopiesOf,
  unless,
  type Writes,
} from '../../base/member-facts.ts';
import { counted } from '../../base/text.ts';
import { isHostOf, type Peer, type Report, type Responses } from '../driver.ts';
import { noFailover } from '../failover-reasons.ts';
import { type Info, infoOf } from './info.ts';
import { cluster, server as why } from './reasons.ts';
import { serviceIn } from './service.ts';

const keyspaceIn = (info: Info): readonly string[] =>
  [...info].flatMap(([name, line]) => (/^db\d+$/.test(name) ? line : []));

/** The number of keys without an expiry. */
const lastingKeysIn = (info: Info): number =>
  keyspaceIn(info)
    .map((line) => /keys=(\d+),expires=(\d+)/.exec(line) ?? [])
    .reduce((sum, [, keys, expiring]) => sum + Number(keys) - Number(expiring), 0);

export function identityOf(info: Info): Identity | Unknown {
  const [id, parent] = [info.get('master_replid'), info.get('master_replid2')];
  if (id === undefined || info.get('loading') !== '0') return unknown('it has not loaded its data set');
  const until = Number(info.get('second_repl_offset')) - 1;
  return {
    ...{ id, of: 'stream', position: Number(info.get('master_repl_offset')), empty: keyspaceIn(info).length === 0 },
    items: lastingKeysIn(info),
    ...(parent !== undefined && until >= 0 && { parent: { id: parent, until } }),
  };
}

/**
 * Whether the server has a complete append-only file. After `CONFIG SET appendonly yes`, the file is incomplete until
 * the first rewrite has ended.
 */
export const appendsIn = (info: Info): boolean =>
  info.get('aof_enabled') === '1' &&
  info.get('aof_last_bgrewrite_status') === 'ok' &&
  ['aof_rewrite_in_progress', 'aof_rewrite_scheduled'].every((name) => info.get(name) === '0');

export function memoryIn(info: Info): NonNullable<MemberFacts['memory']> {
  const configured = info.get('configured_maxmemory');
  return {
    used: Number(info.get('used_memory')),
    limit: Number(info.get('maxmemory')),
    ...(configured && { configured }),
  };
}

/**
 * Whether the server has reached maxmemory and cannot evict keys. 99% of the limit counts as full, because a full
 * server's usage fluctuates as the buffers of our own connection are allocated and freed.
 */
function isOutOfMemory(info: Info): boolean {
  const policy = info.get('maxmemory_policy') ?? '';
  const hasExpiring = [...info.values()].some((line) => /^keys=\d+,expires=[1-9]/.test(line));
  if (policy.startsWith('allkeys') || (policy.startsWith('volatile') && hasExpiring)) return false;
  const limit = Number(info.get('maxmemory'));
  return (
    limit > 0 && Number(info.get('used_memory')) - Number(info.get('mem_not_counted_for_evict') ?? 0) >= limit * 0.99
  );
}

export function writesOf(info: Info): Writes | Unknown {
  const ping = info.get('ping') ?? 'PONG';
  if (ping.includes('MISCONF')) return { refusal: why.RedisCannotPersist({}) };
  if (info.get('loading') === '1') return { refusal: cluster.LoadingDataset({}) };
  if (ping !== 'PONG') return unknown(`a save has failed, and PING returned: ${ping}`);
  return { refusal: isOutOfMemory(info) ? why.RedisOutOfMemory({ maxmemory: Number(info.get('maxmemory')) }) : null };
}

/**
 * Reports how many replicas a master needs in order to accept writes (`needed`), and which of its connected `replicas`
 * count towards that number (`by`). If INFO lacks `min_slaves_good_slaves`, then min-replicas-to-write is off and no
 * replica is needed.
 */
export function commitOf(info: Info, replicas: readonly string[]): Commit | Unknown {
  const setting = 'min-replicas-to-write';
  const [good, needed] = [info.get('min_slaves_good_slaves'), info.get('min_replicas_to_write')];
  if (good === undefined) return { needed: 0, by: replicas, setting };
  if (!needed) return unknown(`${setting} is set, and reading it needs CONFIG GET`);
  const by = Array.from({ length: Number(good) }, (_, index) => replicas[index] ?? 'another replica');
  return { needed: Number(needed), by, setting };
}

interface Server {
  readonly peer: Peer;
  readonly info: Info;
}

/**
 * Describes a replica's link to its master. The master is found by its replication ID, which a connected replica
 * shares. That works even if the replica connects through a Service.
 */
function linkOf({ peer, info }: Server, servers: readonly Server[]): Link {
  const source = info.get('master_host') ?? '';
  if (info.get('master_link_status') !== 'up') {
    const isSyncing = info.get('master_sync_in_progress') === '1';
    const detail = isSyncing ? 'a full sync is running' : `its link to ${source} is down; its log has the reason`;
    return { source, receiving: false, applying: false, detail };
  }
  const related = servers.filter(
    (each) => each.peer !== peer && each.info.get('master_replid') === info.get('master_replid'),
  );
  const upstream =
    related.find((each) => isHostOf(source, each.peer)) ?? related.find((each) => each.info.get('role') === 'master');
  return { source, upstream: upstream?.peer.name ?? null, receiving: true, applying: true };
}

/**
 * Creating a key adds at least this many bytes to the replication stream. That limits how many keys can have been
 * written between two queries.
 */
const MIN_BYTES_PER_KEY = 7;

/**
 * Finds keys that were written directly to a replica. The replica keeps them until its next full sync, even if it is
 * made read-only again.
 */
function localKeysOf(info: Info, servers: readonly Server[]): SoleCopies {
  const master = servers.find(
    (each) => each.info.get('role') === 'master' && each.info.get('master_replid') === info.get('master_replid'),
  );
  const gap = Math.abs(Number(info.get('master_repl_offset')) - Number(master?.info.get('master_repl_offset')));
  const excess = master === undefined ? 0 : lastingKeysIn(info) - lastingKeysIn(master.info);
  if (excess > 0 && excess * MIN_BYTES_PER_KEY > gap)
    return { ...soleCopiesOf([`${counted(excess, 'key')} that its master lacks`]), volatile: true, errant: true };
  const isWritable = info.get('slave_read_only') !== '1';
  return {
    ...soleCopiesOf(isWritable ? ['any keys that were written to it (replica-read-only is off)'] : []),
    volatile: true,
    ...(excess > 0 && { doubt: `it has ${counted(excess, 'key')} more than its master, which is being written to` }),
  };
}

const hasSentinel = ({ pod, container }: Peer): boolean =>
  (pod.spec?.containers ?? []).some(
    (each) =>
      each.name !== container.name && /-sentinel\b/.test(commandLine(each)) && !/exporter/.test(each.image ?? ''),
  );

/** Whether Sentinels in other pods watch this server, or one with the same data. Each subscribes to its servers. */
const hasExternalSentinels = ({ peer, info }: Server, servers: readonly Server[]): boolean =>
  !hasSentinel(peer) &&
  !info.has('master0') &&
  servers.some(
    (each) => each.info.get('master_replid') === info.get('master_replid') && Number(each.info.get('watchers')) > 0,
  );

const isWatched = (own: Server, servers: readonly Server[]): boolean =>
  own.info.has('master0') || hasSentinel(own.peer) || hasExternalSentinels(own, servers);

/** Why the Sentinels could not replace a master. Only a Sentinel in its own pod is asked for the quorum. */
function failoverNotices(own: Server, servers: readonly Server[]): readonly Notice[] {
  const leader = own.peer.name;
  const replicas = servers.filter(({ info }) => info.get('role') === 'slave');
  if (replicas.length === 0 || !isWatched(own, servers)) return [];
  const [, usable] = /NOQUORUM (\d+)/.exec(own.info.get('ckquorum') ?? '') ?? [];
  const found = [
    ...(usable === undefined ? [] : [noFailover.FailoverQuorumLost({ leader, responding: Number(usable) })]),
    ...(replicas.every(({ info }) => info.get('slave_priority') === '0')
      ? [noFailover.NoPromotableReplica({ leader, setting: 'replica-priority' })]
      : []),
  ];
  return found.map((why) => ({ severity: 'warning', why }));
}

/** Redis keeps writing to an append-only file that was deleted or truncated, and reports no error. storage.sh notices. */
const fileNotices = ({ peer, info }: Server): readonly Notice[] =>
  appendsIn(info) && info.get('aof_last_write_status') === 'ok' && info.get('persistent') === 'false'
    ? [{ severity: 'warning', why: why.RedisLogMissing({ member: peer.name }) }]
    : [];

/**
 * Returns the verdicts for a pod whose Sentinel sidecar reports no master, for example because the sidecar is down. If
 * the pod is the master, it may not stop: a switchover needs its Sentinel, and the other Sentinels may lack the
 * majority for a failover.
 */
function sentinelFacts({ peer, info }: Server, servers: readonly Server[]): Report {
  if (!hasSentinel(peer) || info.has('master0')) return {};
  const silent = unless(why.SentinelSilent({}));
  return {
    ...(servers.some((each) => each.info.has('master0')) && { healthy: silent }),
    ...(info.get('role') === 'master' && servers.length > 1 && { mayStop: { ...silent, downtimeOnly: true } }),
  };
}

/**
 * A replica ignores its maxmemory until it is promoted, and then evicts keys or refuses writes. Sentinel may choose any
 * replica, so one that cannot hold its master's data is unhealthy. A cache whose master has the same limit is not.
 */
function promotionFacts(own: Server, servers: readonly Server[]): Report {
  const { info } = own;
  const master = servers.find((each) => each.peer.name === linkOf(own, servers).upstream);
  if (master === undefined || !isWatched(own, servers) || info.get('slave_priority') === '0') return {};
  const [{ limit, used }, { limit: masters }] = [memoryIn(info), memoryIn(master.info)];
  const isTooSmall = limit > 0 && used > limit && !(masters > 0 && masters <= limit);
  return isTooSmall ? { healthy: unless(why.ReplicaOverMaxMemory({ maxmemory: limit, used })) } : {};
}

/**
 * Blocks a restart that would undo a manual failover. Suppose that the start script makes redis-0 the master, and gives
 * the other pods `replicaof redis-0`. A user then promotes redis-1. A restart would put either pod back in its old
 * role, so neither may be stopped.
 */
function roleFacts({ peer, info }: Server, servers: readonly Server[]): Report {
  const line = commandLine(peer.container);
  const hosts = [...line.matchAll(/(?:replicaof|slaveof)[ "']+([\w.-]+)/g)].map(([, host]) => host!);
  const named = servers.filter((each) => hosts.some((host) => isHostOf(host, each.peer)));
  const [former] = named;
  if (
    former === undefined ||
    hasSentinel(peer) ||
    /sentinel/i.test(line) ||
    named.some((each) => each.info.get('role') === 'master')
  )
    return {};
  const isAffected = former.peer === peer || info.get('role') === 'master';
  return isAffected && servers.some((each) => each.info.get('role') === 'master')
    ? { mayStop: unless(why.RoleNotConfigured({ master: former.peer.name })) }
    : {};
}

/** Whether a master has neither served a replica nor been one since it started, and no Sentinel in its pod watches it. */
const isStandalone = (info: Info): boolean =>
  ['sync_full', 'sync_partial_ok', 'repl_backlog_active'].every((name) => info.get(name) === '0') &&
  info.get('second_repl_offset') === '-1' &&
  !info.has('master0');

const serverOf = ({ peer, answers }: Responses): Server => ({ peer, info: infoOf(String(answers[0])) });

export function derive(responses: Responses, all: readonly Responses[]): Report {
  const [own, servers] = [serverOf(responses), all.map(serverOf)];
  const { peer, info } = own;
  if (!info.has('role')) return {};
  const notices = [...fileNotices(own), ...(info.get('role') === 'master' ? failoverNotices(own, servers) : [])];
  const common = {
    ...(notices.length > 0 && { notices }),
    identity: identityOf(info),
    appends: appendsIn(info),
    ...(['rdb_last_bgsave_status', 'aof_last_write_status'].some((name) => info.get(name) === 'err') && {
      cannotSave: true,
    }),
    ...(info.get('loads_snapshot') === '1' && { loadsSave: true }),
    memory: memoryIn(info),
    service: serviceIn(info),
    ...(hasExternalSentinels(own, servers) ? { managed: true } : roleFacts(own, servers)),
    ...sentinelFacts(own, servers),
  };
  if (info.get('role') === 'master') {
    const replicas = servers
      .filter((each) => linkOf(each, servers).upstream === peer.name)
      .map((each) => each.peer.name);
    return {
      ...common,
      writes: writesOf(info),
      commit: commitOf(info, replicas),
      ...(isStandalone(info) && { standalone: true }),
    };
  }
  return {
    ...common,
    ...promotionFacts(own, servers),
    link: linkOf(own, servers),
    soleCopies: localKeysOf(info, servers),
  };
}
