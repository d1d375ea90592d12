// The driver for asynchronous replication in MySQL and MariaDB. It reports the members' positions, and the DataPolicy
// controller compares them to decide whether a member may be disrupted. The driver's own verdicts can block a
// disruption, but never allow one.

import { unless } from '../../base/member-facts.ts';
import type { Reason } from '../../base/reason.ts';
import { shortened } from '../../base/text.ts';
import type { Driver, Report } from '../driver.ts';
import { type Flavor, type Sample, sampleAll } from './client.ts';
import { formatGtidSet, type GtidSet, sizeOf, subtract, union } from './gtid-set.ts';
import { mysql } from './reasons.ts';
import { commitOf, identityOf, linkOf, localWritesOf, writesOf } from './safety.ts';
import type { Coordinates, Server } from './server.ts';

interface Progress {
  readonly received?: number | null;
  readonly applied?: number | null;
  /** Set if the replica holds writes that the primary lacks. */
  readonly diverged?: Reason | null;
  readonly misdirected?: Reason;
}

/**
 * Determines a server's role. A server with a replication source is a follower, and a writable server without one is a
 * leader. A read-only server without a source leads only if every member answered and all the others follow it.
 */
function roleIn(
  samples: readonly Sample[],
  { id, channels, readOnly }: Server,
  isComplete: boolean,
): 'leader' | 'follower' | null {
  if (channels.length > 0) return 'follower';
  const isFollowed = samples.every(
    ({ now }) => now.channels === channels || now.channels.some(({ source }) => source === id),
  );
  return !readOnly || (isComplete && isFollowed) ? 'leader' : null;
}

const receivedBy = ({ applied, channels }: Server): GtidSet =>
  union(applied, ...channels.map(({ retrieved }) => retrieved));

export function errantIn(own: GtidSet, theirs: GtidSet, source: string): Reason | null {
  const errant = subtract(own, theirs);
  const count = sizeOf(errant);
  return count === 0 ? null : mysql.MysqlErrantTransactions({ count, gtids: shortened(formatGtidSet(errant)), source });
}

/**
 * Computes a replica's position, counting only the transactions that the primary also has. Otherwise a replica with
 * five errant transactions and five missing ones would appear to have caught up.
 */
function byGtids({ before, now }: Sample, primary: Sample): Progress {
  const wanted = primary.before.logged;
  const share = (set: GtidSet): number => sizeOf(wanted) - sizeOf(subtract(wanted, set));
  return {
    received: share(receivedBy(now)),
    applied: share(now.applied),
    diverged: errantIn(before.applied, union(primary.now.logged, primary.now.applied), primary.peer.name),
  };
}

/**
 * Converts log coordinates to a byte offset from the start of the oldest binary log. Returns null if the coordinates
 * are not in the server's logs.
 */
function bytesTo(place: Coordinates | undefined, { logs }: Server): number | null {
  const index = logs.findIndex(({ file }) => file === place?.file);
  if (place === undefined || index === -1) return null;
  return logs.slice(0, index).reduce((sum, { offset }) => sum + offset, place.offset);
}

function byOffsets({ before, now }: Sample, primary: Sample): Progress {
  const source = primary.peer.name;
  const toPrimary = ({ channels }: Server) => channels.find((each) => each.source === primary.now.id);
  const channel = toPrimary(now);
  if (channel === undefined)
    return { misdirected: mysql.MysqlOtherSource({ host: now.channels[0]?.host ?? '', source }) };
  const { read } = toPrimary(before) ?? channel;
  const log = primary.now.logs.find(({ file }) => file === read.file);
  const isAhead =
    log === undefined ? read.file > (primary.now.logs.at(-1)?.file ?? read.file) : read.offset > log.offset;
  if (isAhead) return { diverged: mysql.MysqlAheadOfSource({ ...read, source }) };
  return { received: bytesTo(channel.read, primary.now), applied: bytesTo(channel.executed, primary.now) };
}

function whyStopped({ channels }: Server): Reason | null {
  const disconnected = channels.find(({ receiver }) => receiver !== 'Yes');
  if (disconnected) return mysql.MysqlReceiverStopped({ source: disconnected.host, errno: disconnected.receiverError });
  const stopped = channels.find(({ applier }) => applier !== 'Yes');
  return stopped ? mysql.MysqlApplierStopped({ errno: stopped.applierError }) : null;
}

function filterNotice({ peer, now }: Sample): Report {
  const filters = [...new Set(now.channels.flatMap((each) => each.filters))];
  if (filters.length === 0) return {};
  return { notices: [{ severity: 'risk', why: mysql.MysqlReplicationFiltered({ member: peer.name, filters }) }] };
}

/** Whether none of a server's GTIDs comes from another server. */
const hasOnlyOwnTransactions = ({ id, applied, origins }: Server): boolean =>
  [...applied.keys()].every((source) => source.startsWith(id)) && origins.every((gtid) => gtid.split('-')[1] === id);

/**
 * Builds the members' reports. `isComplete` is true if every member answered. If all answered and none is the primary,
 * the primary is taken to run in another StatefulSet.
 */
export function replicationReports(samples: readonly Sample[], isComplete: boolean): Record<string, Report> {
  const roleOf = (server: Server) => roleIn(samples, server, isComplete);
  const leaders = samples.filter(({ now }) => roleOf(now) === 'leader');
  const [primary] = leaders.length === 1 ? leaders : [];
  const usesGtids = samples.every(({ now }) =>
    now.channels.length === 0 ? now.hasGtids : now.channels.every((each) => each.usesGtids),
  );
  const progressOf = (sample: Sample): Progress => {
    const { before, now } = sample;
    if (now.channels.length === 0) {
      const position = usesGtids ? sizeOf(before.logged) : bytesTo(before.logs.at(-1), now);
      return { received: position, applied: position };
    }
    if (primary !== undefined) return (usesGtids ? byGtids : byOffsets)(sample, primary);
    // While the primary is down, the sizes of the GTID sets show which replica is furthest ahead.
    const isComparable = usesGtids && !isComplete && sizeOf(receivedBy(now)) > 0;
    return isComparable ? { received: sizeOf(receivedBy(now)), applied: sizeOf(now.applied) } : {};
  };
  const replicas = samples.filter(({ now }) => roleOf(now) === 'follower');
  const receiving = replicas.filter(
    (each) => each.now.channels.some(({ receiver }) => receiver === 'Yes') && !progressOf(each).diverged,
  );
  const broken = replicas.filter((each) => !receiving.includes(each)).map(({ peer }) => peer.name);
  const last = receiving.length === 1 && broken.length > 0 ? receiving[0] : undefined;
  const reportOf = (sample: Sample): Report => {
    const { version, format, directory } = sample.now;
    const { received = null, applied = null, diverged, misdirected } = progressOf(sample);
    const role = roleOf(sample.now);
    const objection = role === null ? mysql.MysqlNoSource({}) : (diverged ?? whyStopped(sample.now) ?? misdirected);
    return {
      ...{ role, version, format, directory, received, applied, identity: identityOf(sample.now) },
      service: sample.now.service,
      ...(role === 'leader'
        ? { writes: writesOf(sample.now), commit: commitOf(sample, samples, isComplete) }
        : {
            writes: null,
            commit: null,
            link: linkOf(sample, samples),
            soleCopies: localWritesOf(sample, primary, samples),
          }),
      ...filterNotice(sample),
      ...(hasOnlyOwnTransactions(sample.now) && { standalone: true }),
      ...(!usesGtids && { unit: 'bytes' }),
      ...(objection && { healthy: unless(objection) }),
      ...(sample === last && { mayStop: unless(mysql.MysqlLastReplica({ broken })) }),
      ...(diverged && { mayLeave: unless(diverged) }),
    };
  };
  return Object.fromEntries(samples.map((sample) => [sample.peer.name, reportOf(sample)]));
}

/**
 * Returns false if a replica appears to be ahead of the primary, which makes `sampleAll` query again. The retry rules
 * out a race: a write may have been replicated between our query of the primary and our query of the replica. A lagging
 * replica needs no retry here, because the policy engine queries it again.
 *
 * The test uses `mayLeave`, because `replicationReports` sets that verdict only for a replica that is ahead.
 */
const isLevel = (samples: readonly Sample[]): boolean =>
  Object.values(replicationReports(samples, true)).every(({ mayLeave }) => mayLeave === undefined);

function otherProfile(samples: readonly Sample[]): string | undefined {
  if (samples.some(({ now }) => now.galera)) return 'mariadb-galera';
  return samples.some(({ now }) => now.group !== undefined) ? 'mysql-group-replication' : undefined;
}

export const replicationDriver = (flavor: Flavor): Driver => ({
  async observe(session) {
    const { samples, silent } = await sampleAll(
      session,
      flavor,
      2,
      (all) => otherProfile(all) !== undefined || isLevel(all),
    );
    const profile = otherProfile(samples);
    if (profile !== undefined) return Object.fromEntries(session.members.map(({ name }) => [name, { profile }]));
    const isComplete = session.absent.length === 0 && samples.length === session.members.length;
    return { ...silent, ...replicationReports(samples, isComplete) };
  },
});
