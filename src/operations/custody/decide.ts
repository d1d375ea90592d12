// Decides whether kept volumes may be deleted, and how each operation changes the ledger. A volume goes only with a
// proof: its successor is in service, on the recorded volumes, with the recorded identity and at least its position.

import { hasHalved } from '../base/fact.ts';
import { setNameOf } from '../base/facts/owner.ts';
import type { KnownData, MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { StatefulSet } from '../base/observed.ts';
import { lastingUid } from '../base/set-identity.ts';
import { shortened } from '../base/text.ts';
import { whySplit } from '../members/health.ts';
import { whyDataLost, withHistory } from '../members/history.ts';
import { isEmpty, whyDiverged } from '../members/lineage.ts';
import { RESTORE_OR_ACCEPT } from '../members/reasons.ts';
import { responds } from '../members/verdicts.ts';
import { type FileSample, hasMostOf } from './file-sample.ts';
import type { Evidence, Ledger, Successor, VolumeState } from './ledger.ts';
import { recordsLoss } from './losses.ts';

/** What was read from a running database. */
export interface Reading {
  readonly set: StatefulSet;
  /** Undefined if the workload has no profile. */
  readonly data: SetDataFacts | undefined;
  readonly evidence: Evidence;
  /** By member, the present state of the files in the successor's sample. */
  readonly sampled: Readonly<Record<string, FileSample>>;
}

export interface Observation {
  /** For each of the workload's claims, the name of its volume. A claim that is being deleted is left out. */
  readonly volumes: Readonly<Record<string, string>>;
  /** The recorded history that applies to these volumes, or the reason why it could not be read. */
  readonly history: readonly KnownData[] | string;
  /** A text says why the members could not be read. */
  readonly reading: Reading | string;
}

const unchecked = (why: string): string => `could not be checked for data loss (${shortened(why)})`;

/** Whether one leader has all the data, so that the other members need not be read. */
const hasOneLeader = ({ verdicts, members }: SetDataFacts): boolean =>
  verdicts !== true && members.filter(({ role }) => role === 'leader').length === 1;

/** The members that stand for the database's data, or the reason why they cannot be read. */
export function witnessesIn(data: SetDataFacts): readonly MemberFacts[] | string {
  const witnesses = hasOneLeader(data) ? data.members.filter(({ role }) => role === 'leader') : data.members;
  const silent = witnesses.find((each) => !responds(each) || each.identity?.known === false);
  if (silent !== undefined) return `${silent.name}: ${silent.silent ?? 'its identity is not known'}`;
  if (hasOneLeader(data)) return witnesses;
  if (witnesses.length === 0 || data.absent?.length) return 'a member is not running';
  return !data.verdicts && witnesses.every(({ role }) => role === 'follower') ? 'it has no leader' : witnesses;
}

/** Whether a member's identity comes from its data. That of a MariaDB server is only a setting. */
export const identifiesData = ({ identity }: MemberFacts): boolean =>
  identity?.known === true && identity.value.of !== 'server';

export function evidenceIn(set: StatefulSet, data: SetDataFacts | undefined, files: Evidence['files']): Evidence {
  const leaders = data?.members.filter(({ role }) => role === 'leader') ?? [];
  // A follower that has diverged says nothing about the leader's data, but would keep it from being recorded.
  const considered = data && hasOneLeader(data) ? { ...data, members: leaders } : data;
  return {
    leaders: (considered && withHistory(considered, [], [set]).history) ?? [],
    isEmpty: leaders.length > 0 && leaders.every(isEmpty),
    runs: leaders.flatMap(({ run }) => run ?? []),
    files,
  };
}

/** A lone server has no failover, so its new timeline may branch off before the known position, and outgrow it. */
const mayHaveForked = ({ term }: KnownData, { members, votes }: SetDataFacts): boolean =>
  !votes && members.length === 1 && term !== undefined && (members[0]!.term ?? term) > term;

/**
 * The ID of a replication stream ends with its leader's process, and the next leader may not name it. So an unrelated
 * stream continues the data only if this run has watched the leader restart, or stay up while a follower restarted.
 */
function whyOtherStream(
  known: KnownData,
  { runs }: Evidence,
  data: SetDataFacts,
  restarted: string | undefined,
): string | undefined {
  const leader = data.members.find(({ role, shard }) => role === 'leader' && shard === known.shard);
  if (!leader?.identity?.known || leader.identity.value.of !== 'stream') return undefined;
  const { id, parent, items = 0 } = leader.identity.value;
  if (hasHalved(items, known.items ?? 0))
    return `may have lost data (${leader.name} has ${items} of ${known.items} keys)`;
  const hasStayedUp = runs?.includes(leader.run ?? '') === true;
  // A server that has never had a replica takes a new ID for its first, and a backup is one.
  const hasBegun = known.position === 0 && parent === undefined && hasStayedUp;
  const continues =
    hasBegun || id === known.identity || (parent?.id === known.identity && parent.until >= (known.position ?? 0));
  if (!continues && setNameOf(leader.name) !== setNameOf(known.member))
    return `may have lost data (it now has that of ${leader.name})`;
  const isWatched = restarted === leader.name || (restarted !== undefined && hasStayedUp);
  return continues || isWatched ? undefined : unchecked(`${leader.name} has restarted, which changes its identity`);
}

function whyOtherData(recorded: Evidence, { set, data, evidence, sampled }: Reading, restarted: string | undefined) {
  if (evidence.isEmpty && !recorded.isEmpty) return 'has an empty leader';
  for (const known of recorded.leaders) {
    if (data === undefined || !evidence.leaders.some(({ shard }) => shard === known.shard))
      return unchecked('it no longer reports the identity of its data');
    const stream = whyOtherStream(known, recorded, data, restarted);
    if (stream !== undefined) return stream;
    if (restarted === undefined && mayHaveForked(known, data))
      return 'may have lost data (it was recovered to a new timeline)';
  }
  const earlier = recorded.leaders.map((each) => ({ ...each, setUid: lastingUid(set) ?? '' }));
  const loss = data && whyDataLost(withHistory(data, earlier, [set]));
  if (loss) return `may have lost data (${loss.message.replace(`. ${RESTORE_OR_ACCEPT}`, '')})`;
  const [member] =
    Object.entries(recorded.files ?? {}).find(([name, files]) => !hasMostOf(files, sampled[name] ?? {})) ?? [];
  return member && `may have lost data (${member} no longer has most of the files that it had)`;
}

const claimWithOtherVolume = (successor: Successor | undefined, { volumes }: Observation): string | undefined =>
  Object.entries(successor?.volumes ?? {}).find(([claim, own]) => !own.includes(volumes[claim] ?? ''))?.[0];

/** Why the data in service is not known to continue the successor. The phrase follows the workload's name. */
function whyBroken(successor: Successor | undefined, now: Observation, restarted?: string): string | undefined {
  const { history, reading } = now;
  if (typeof history === 'string') return unchecked(history);
  if (recordsLoss(history)) return 'has lost data';
  const claim = claimWithOtherVolume(successor, now);
  if (claim !== undefined) return `no longer has the volume that claim ${claim} had`;
  if (typeof reading === 'string') return unchecked(reading);
  if (successor?.evidence !== undefined) return whyOtherData(successor.evidence, reading, restarted);
  return restarted === undefined ? 'has not been seen healthy on its new volumes' : undefined;
}

const disagreementIn = (data: SetDataFacts) =>
  whySplit(data) ?? data.members.flatMap((each) => whyDiverged(each, data) ?? [])[0];

/** Signs that the members disagree about the data. They keep a volume from being deleted, but break no proof. */
function whyDivided(data: SetDataFacts | undefined): string | undefined {
  if (data === undefined) return undefined;
  const silent = data.members.find((each) => !responds(each));
  if (silent !== undefined) return unchecked(`${silent.name}: ${silent.silent ?? 'no state was reported'}`);
  const sign = disagreementIn(data);
  return sign && `may have lost data (${sign.message})`;
}

export type Verdict =
  | { readonly kind: 'proved' }
  /** The volumes may have data that the database lacks, whatever its present state. */
  | { readonly kind: 'unique' }
  /** The volumes left service for older data, and no safety copy has their writes. */
  | { readonly kind: 'unsaved' }
  | { readonly kind: 'unproved'; readonly why: string };

/** Whether these kept volumes may be deleted without the user's consent to a loss. */
export function mayDestroy(volumes: readonly string[], ledger: Ledger, now: Observation): Verdict {
  const unproved = volumes.map((name) => ledger.volumes[name]).filter((state) => state !== 'superseded');
  if (unproved.length > 0) return { kind: unproved.every((state) => state === 'partial') ? 'unsaved' : 'unique' };
  const why = whyBroken(ledger.successor, now) ?? whyDivided((now.reading as Reading).data);
  return why === undefined ? { kind: 'proved' } : { kind: 'unproved', why };
}

export function withStates(ledger: Ledger, names: readonly string[], state: VolumeState | undefined): Ledger {
  const others = Object.entries(ledger.volumes).filter(([name]) => !names.includes(name));
  const changed = state === undefined ? [] : names.map((name) => [name, state]);
  return { ...ledger, volumes: Object.fromEntries([...others, ...changed]) };
}

const inState = ({ volumes }: Ledger, state: VolumeState): readonly string[] =>
  Object.keys(volumes).filter((name) => volumes[name] === state);

/** Withdraws every proof. A volume that is still in service, because its swap did not happen, is not affected. */
function withoutProofs(ledger: Ledger, { volumes }: Observation): Ledger {
  const kept = inState(ledger, 'superseded').filter((name) => !Object.values(volumes).includes(name));
  return withStates(ledger, kept, 'unique');
}

const successorIn = ({ volumes, reading }: Observation): Successor => ({
  volumes: Object.fromEntries(Object.entries(volumes).map(([claim, volume]) => [claim, [volume]])),
  evidence: typeof reading === 'string' ? undefined : reading.evidence,
});

export const hasProofs = ({ volumes }: Ledger): boolean => Object.values(volumes).includes('superseded');

/**
 * Brings the successor up to date. If the database does not continue it, the kept volumes lose their proof. While the
 * members cannot be read, the last evidence stands. `restarted` is the member that this run has just restarted, in a
 * database that it had read before.
 */
export function advanced(ledger: Ledger, now: Observation, restarted?: string): Ledger {
  if (hasProofs(ledger) && typeof now.reading === 'string') return ledger;
  const kept = whyBroken(ledger.successor, now, restarted) === undefined ? ledger : withoutProofs(ledger, now);
  return { ...kept, successor: successorIn(now) };
}

/** Withdraws the proofs if the leader is behind its recorded position, because new writes would soon hide that. */
export function withRewindNoted(ledger: Ledger, now: Observation): Ledger {
  const { reading } = now;
  const leaders = typeof reading === 'string' ? [] : reading.evidence.leaders;
  const isBehind = ({ identity, shard, position = 0 }: KnownData): boolean =>
    leaders.some(
      (each) => each.identity === identity && each.shard === shard && (each.position ?? position) < position,
    );
  return ledger.successor?.evidence?.leaders.some(isBehind) ? advanced(ledger, now) : ledger;
}

/** The volumes that a claim has before and after a swap. A claim without a new volume starts empty. */
export interface Exchange {
  readonly claim: string;
  readonly from: string | undefined;
  readonly to: string | undefined;
}

const namesIn = (exchanges: readonly Exchange[], side: 'from' | 'to'): readonly string[] =>
  exchanges.flatMap((each) => each[side] ?? []);

/**
 * Before a member gets volumes that have all the data of its present ones, such as verified copies.
 * `found` is the database before the member stopped.
 */
export function beforeCopying(given: Ledger, exchanges: readonly Exchange[], found: Observation | undefined): Ledger {
  const ledger = found && !hasProofs(given) ? { ...given, successor: successorIn(found) } : given;
  const volumes = { ...ledger.successor?.volumes };
  for (const { claim, to } of exchanges)
    if (to === undefined) delete volumes[claim];
    else volumes[claim] = [...(volumes[claim] ?? []), to];
  const ofUnique = exchanges.filter(({ from = '' }) => ledger.volumes[from] === 'unique');
  const copied = withStates(
    withStates(ledger, namesIn(exchanges, 'from'), 'superseded'),
    namesIn(ofUnique, 'to'),
    'unique',
  );
  return { ...copied, successor: { ...ledger.successor, volumes } };
}

/**
 * Before kept volumes return to service. They are about to take writes, so their proof ends. Those that had none may
 * hold the only copy of some data, and are never given up by leaving them again.
 */
export function withReturning(ledger: Ledger, names: readonly string[]): Ledger {
  const unproved = names.filter((name) => (ledger.volumes[name] ?? 'unique') === 'unique');
  return withStates(withStates(ledger, names, 'returned'), unproved, 'unique');
}

/** Whether the data in service has replaced the successor, but was never confirmed, as after a restore that failed. */
function isUnconfirmed({ successor, volumes: states }: Ledger, { volumes }: Observation): boolean {
  const former = Object.values(successor?.volumes ?? {}).flat();
  const hasLeft = (name: string): boolean =>
    (states[name] === 'superseded' || states[name] === 'partial') && !Object.values(volumes).includes(name);
  return former.length > 0 && former.every(hasLeft);
}

/** A disconnected follower counts, because a leader that lost writes soon passes its position again. */
function mayHoldLostData({ history, reading }: Observation): boolean {
  if (typeof history === 'string' || recordsLoss(history)) return true;
  if (typeof reading === 'string' || reading.data === undefined) return false;
  const mayBeDisconnected = ({ name, role, link }: MemberFacts): boolean =>
    role === 'follower' &&
    link !== undefined &&
    !(link.known && link.value.receiving) &&
    setNameOf(name) === reading.set.metadata.name;
  return Boolean(disagreementIn(reading.data)) || reading.data.members.some(mayBeDisconnected);
}

/**
 * Before the data in service is replaced, at the user's request. Asking for older data is not consent to delete the
 * newer, so the `outgoing` volumes have no proof until `afterSafetyCopy`. Earlier proofs carry over if they hold now,
 * because the outgoing volumes have those writes. So do the volumes of a primary for those of its replicas.
 */
export function beforeReplacing(
  ledger: Ledger,
  now: Observation,
  outgoing: readonly string[],
  { areReplicas = false } = {},
): Ledger {
  if (isUnconfirmed(ledger, now)) return ledger;
  const given = outgoing.filter((name) => ledger.volumes[name] !== 'unique');
  const isDoubtful = mayHoldLostData(now);
  const carriesOver =
    whyBroken(ledger.successor, now) === undefined &&
    given.length === outgoing.length &&
    !(isDoubtful && outgoing.length > 0);
  const state = isDoubtful ? 'unique' : areReplicas ? 'superseded' : 'partial';
  return {
    ...withStates(carriesOver ? ledger : withoutProofs(ledger, now), given, state),
    successor: successorIn(now),
  };
}

/** After the data that the user chose has been seen to serve. */
export const confirmed = (ledger: Ledger, now: Observation): Ledger => ({ ...ledger, successor: successorIn(now) });

const partialAmong = ({ volumes }: Ledger, names: readonly string[]): readonly string[] =>
  names.filter((name) => volumes[name] === 'partial');

/** After a backup of all the files on these volumes, which a restore has replaced. */
export const afterSafetyCopy = (ledger: Ledger, names: readonly string[]): Ledger =>
  withStates(ledger, partialAmong(ledger, names), 'superseded');

/** Whether the proofs of other kept volumes may depend on these, which have writes that the database lacks. */
export const upholdsProofs = (ledger: Ledger, names: readonly string[]): boolean =>
  partialAmong(ledger, names).length > 0;

/** Before volumes that uphold proofs are deleted. The other kept volumes may then have the last copy of some writes. */
export const withoutSupport = (ledger: Ledger): Ledger => withStates(ledger, inState(ledger, 'superseded'), 'unique');

/** Converted data has a new identity and starts on the first timeline, but continues the position of its source. */
export function converted(ledger: Ledger, identity: string | undefined): Ledger {
  const { successor } = ledger;
  if (successor?.evidence === undefined || identity === undefined) return ledger;
  const leaders = successor.evidence.leaders.map((each) => ({ ...each, identity, ...(each.term && { term: 1 }) }));
  return { ...ledger, successor: { ...successor, evidence: { ...successor.evidence, leaders } } };
}

/** After a migrated database has been seen to serve the data of the `kept` volumes. `former` is its source's ledger. */
export const afterMigration = (ledger: Ledger, now: Observation, former: Ledger, kept: readonly string[]): Ledger =>
  withStates(confirmed(ledger, now), partialAmong(former, kept), 'superseded');
