import type { Notice } from '../../../base/member-facts.ts';
import type { Reason } from '../../../base/reason.ts';
import { noFailover } from '../../failover-reasons.ts';
import { infoOf, versionIn } from '../info.ts';
import { sentinel as why } from '../reasons.ts';

/** A master as one Sentinel sees it. */
interface Monitored {
  readonly name: string;
  /**
   * Neither `address` nor `runId` alone identifies a master. A master may have two addresses, and it gets a new run ID
   * when it restarts.
   */
  readonly address: string;
  readonly runId: string | undefined;
  readonly down: boolean;
  readonly quorum: number;
  readonly epoch: number;
  /** The number of replicas that this Sentinel can reach. */
  readonly replicas: number;
  /** The other Sentinels that this Sentinel knows. It remembers even those that are gone, until it is reset. */
  readonly peers: readonly { readonly id: string; readonly down: boolean }[];
}

export interface Sentinel {
  readonly name: string;
  readonly leaving: boolean;
  readonly id: string;
  readonly version: string | null;
  readonly tilt: boolean;
  readonly masters: readonly Monitored[];
}

/** Splits the alternating lines of keys and values that the client prints. Each record begins with the key `name`. */
function recordsOf(text = ''): readonly ReadonlyMap<string, string>[] {
  const lines = text.split(/\r?\n/);
  const records: Map<string, string>[] = [];
  for (let at = 0; at + 1 < lines.length; at += 2) {
    if (lines[at] === 'name') records.push(new Map());
    records.at(-1)?.set(lines[at]!, lines[at + 1]!);
  }
  return records;
}

/** A peer's flag `master_down` only says that it finds the master down. */
const isDown = (record: ReadonlyMap<string, string>): boolean =>
  /\b[so]_down\b|failover_in_progress/.test(record.get('flags') ?? '');

/** Parses the output of observe.sh. */
export function sentinelOf({ name, leaving }: Pick<Sentinel, 'name' | 'leaving'>, text: string): Sentinel {
  const [head = '', ...sections] = text.split(/^== master\n/m);
  const info = infoOf(head);
  const masters = sections.flatMap((section) => {
    const [master, sentinels, replicas] = section.split(/^== \w+\n/m).map(recordsOf);
    return (master ?? []).map((record) => ({
      name: record.get('name') ?? '',
      address: `${record.get('ip')}:${record.get('port')}`,
      runId: record.get('runid'),
      down: isDown(record),
      quorum: Number(record.get('quorum')),
      epoch: Number(record.get('config-epoch')),
      replicas: (replicas ?? []).filter((replica) => !isDown(replica)).length,
      peers: (sentinels ?? []).map((peer) => ({ id: peer.get('runid') ?? '', down: isDown(peer) })),
    }));
  });
  const [id, tilt] = [info.get('myid') ?? '', info.get('sentinel_tilt') === '1'];
  return { name, leaving, id, version: versionIn(info), tilt, masters };
}

const viewOf = ({ masters }: Sentinel, master: string): Monitored | undefined =>
  masters.find(({ name }) => name === master);

export function whyUnhealthy(sentinel: Sentinel, all: readonly Sentinel[]): Reason | undefined {
  if (sentinel.tilt) return why.SentinelInTilt({});
  if (sentinel.masters.length === 0) return why.NoMasterMonitored({});
  for (const { name: master, address, runId, peers, epoch, replicas } of sentinel.masters) {
    const others = all.filter((other) => other !== sentinel && !other.leaving && viewOf(other, master) !== undefined);
    const views = others.map((other) => viewOf(other, master)!);
    const rivals = views.filter((view) => view.epoch === epoch && view.address !== address && view.runId !== runId);
    if (rivals[0] !== undefined && rivals.length * 2 > views.length)
      return why.SentinelMonitorsOther({ master, address, expected: rivals[0].address });
    const missing = others
      .filter(({ id }) => !peers.some((peer) => peer.id === id && !peer.down))
      .map(({ name }) => name);
    if (missing.length > 0) return why.SentinelsNotDiscovered({ master, missing });
    const latest = Math.max(epoch, ...views.map((view) => view.epoch));
    if (epoch < latest) return why.SentinelEpochOutdated({ master, epoch, latest });
    if (replicas === 0 && views.some((view) => view.replicas > 0)) return why.ReplicasNotDiscovered({ master });
  }
  return undefined;
}

export function whyMasterDown({ masters }: Sentinel): Reason | null {
  const master = masters.find(({ down }) => down)?.name;
  return master === undefined ? null : why.MonitoredMasterDown({ master });
}

const votesNeeded = ({ quorum, peers }: Pick<Monitored, 'quorum' | 'peers'>): number =>
  Math.max(quorum, Math.floor((peers.length + 1) / 2) + 1);

/** The masters that this Sentinel and the peers that it reaches could not fail over. */
export const quorumNotices = ({ masters }: Sentinel): readonly Notice[] =>
  masters.flatMap((master) => {
    const gone = master.peers.filter(({ down }) => down).length;
    const responding = 1 + master.peers.length - gone;
    const needed = votesNeeded(master);
    const why = noFailover.FailoverQuorumLost({ leader: master.name, responding, needed, gone });
    return responding < needed ? { severity: master.down ? 'blocking' : 'warning', why } : [];
  });

/**
 * Returns a reason if the other Sentinels could not fail over without this Sentinel. A failover needs both the
 * configured quorum and a majority of the known Sentinels. A Sentinel that is down or gone still counts as known.
 */
export function whyNotStop(
  { id, masters }: Pick<Sentinel, 'id' | 'masters'>,
  all: readonly Sentinel[],
): Reason | undefined {
  const others = all.filter((other) => other.id !== id).flatMap((other) => other.masters);
  for (const { name: master, down, quorum, peers } of [...masters, ...others]) {
    if (down) return why.MonitoredMasterDown({ master });
    const isOwnView = masters.some((view) => view.peers === peers);
    const left = peers.filter((peer) => !peer.down && peer.id !== id).length + (isOwnView ? 0 : 1);
    const needed = votesNeeded({ quorum, peers });
    if (left < needed) return why.SentinelQuorumAtRisk({ master, left, needed });
  }
  return undefined;
}

/** The masters of one Sentinel that none of the others monitors. */
export const mastersOnlyOf = (sentinel: Sentinel, others: readonly Sentinel[]): readonly string[] =>
  sentinel.masters
    .map(({ name }) => name)
    .filter((name) => !others.some((other) => other !== sentinel && viewOf(other, name)));

/**
 * Returns a reason if this Sentinel must not be removed. The Sentinels that remain after the whole scale-down must be
 * enough for the quorum of every monitored master.
 */
export function whyNotLeave(member: string, all: readonly Sentinel[]): Reason | undefined {
  const leaving = new Set(all.filter((each) => each.leaving || each.name === member).map(({ id }) => id));
  const remaining = all.filter(({ id }) => !leaving.has(id));
  if (remaining.length === 0) return why.NoMasterMonitored({});
  const [orphan] = all.filter(({ name }) => name === member).flatMap((own) => mastersOnlyOf(own, remaining));
  if (orphan !== undefined) return why.OnlySentinel({ master: orphan });
  for (const { name: master, down, quorum, peers } of remaining.flatMap(({ masters }) => masters)) {
    if (down) return why.MonitoredMasterDown({ master });
    const left = 1 + peers.filter((peer) => !peer.down && !leaving.has(peer.id)).length;
    if (left < quorum) return why.SentinelQuorumAtRisk({ master, left, needed: quorum });
  }
  return undefined;
}

/**
 * Chooses the next Sentinel to reset, so that it forgets the peer with this `id`. Without an ID, any peer that is down
 * is forgotten. Returns undefined once all Sentinels have forgotten the peer.
 *
 * A reset also erases the Sentinel's list of replicas, which the Sentinel has to fetch from the master again. So while
 * a master is down, the result has no `reset`, and `why` explains the wait.
 */
export function nextReset(
  id: string | undefined,
  all: readonly Sentinel[],
): { readonly reset?: Sentinel; readonly why: Reason } | undefined {
  const rediscovering = all.find((each) => whyUnhealthy(each, all) !== undefined);
  if (rediscovering !== undefined) return { why: why.ResettingSentinel({ member: rediscovering.name }) };
  const isGone = (peer: Monitored['peers'][number]): boolean =>
    (id === undefined ? peer.down : peer.id === id) && !all.some((each) => each.id === peer.id);
  const reset = all.find(({ masters }) => masters.some(({ peers }) => peers.some(isGone)));
  if (reset === undefined) return undefined;
  const down = all.flatMap(({ masters }) => masters).find((master) => master.down);
  if (down !== undefined) return { why: why.MonitoredMasterDown({ master: down.name }) };
  return { reset, why: why.ResettingSentinel({ member: reset.name }) };
}
