import type { Reason } from '../../operations/base/reason.ts';
import type { VirtualClock } from '../time/virtual-clock.ts';
import type { Dialect } from './dialects.ts';
import { type FailoverBehavior, RESILIENT } from './failover.ts';
import { outage } from './outages.ts';

/** A member's on-disk state, which outlives its pods. */
interface Copy {
  readonly name: string;
  /** UID of the pod whose process has the data open, or null if none does. */
  podUid: string | null;
  /** Version of the software that is running, or ran last. */
  version: number;
  format: number;
  /** The end position of the member's log. Null means that the member is in sync: it gets each entry immediately. */
  end: number | null;
  endedMs: number;
  /** The newest election term that the member knows. */
  term: number;
  /** The newest term in which the member was leader. */
  ledTerm: number;
  /** Replication to this member is suspended until this time. */
  lagsUntilMs: number;
}

interface MemberFacts {
  readonly role: 'leader' | 'follower';
  readonly term: number;
  readonly position: number;
  readonly version: number;
  readonly format: number;
  readonly id: string;
}

const MS_PER_ENTRY = 10;
/** How long a learner takes to copy the data. */
const FIRST_SYNC_MS = 30_000;

/** The initial state of an existing database. */
interface Beginning {
  readonly leader: string;
  readonly term: number;
  readonly format: number;
  /** The number of voters. It exceeds the number of members if removed members still have a vote. */
  readonly voters: number;
  /** The members, and how many entries each is behind. A member that is behind keeps lagging. */
  readonly lags: ReadonlyMap<string, number>;
}

/** The callbacks through which the database reads the API state of its StatefulSet, and reports what happens. */
export interface Surroundings {
  /** The software version in a pod, from its image tag. */
  versionOf(member: string, podUid: string): number;
  /** Whether the pod still exists in the API. A force-deleted pod may keep running. */
  isKnown(member: string, podUid: string): boolean;
  replicas(): number;
  /** The names of the database's other StatefulSets. */
  partners?(): readonly string[];
  recordEvent(what: string, detail: string): void;
  /** Called after any change that may have stopped or lost writes. */
  judged?(database: Database): void;
}

/**
 * Simulates the replicated database that a StatefulSet runs. Each member holds a copy of one log, which grows under a
 * steady write load. The members elect their own leader. A write is acknowledged once every in-sync member has it,
 * provided that enough members are in sync.
 */
export class Database {
  readonly set: string;
  readonly dialect: Dialect;
  leader: string | null = null;
  term = 0;
  failover: FailoverBehavior;
  /** Number of acknowledged writes that were lost. */
  lost = 0;
  /** IDs of the voting members. A member that was removed rejoins under a new ID. */
  readonly voters = new Set<string>();
  /** IDs of the members that copy the log without a vote. */
  readonly learners = new Set<string>();
  readonly #clock: VirtualClock;
  readonly #env: Surroundings;
  readonly #copies = new Map<string, Copy>();
  readonly #ids = new Map<string, string>();
  /** The length of the log at its last update. `#end` adds the entries written since then. */
  #written = 0;
  /** When `#written` was last updated. Null while nothing is being written. */
  #sinceMs: number | null = null;
  /** The time at which writes stopped. It is null while there is a leader. */
  missedSinceMs: number | null = 0;
  #leadsSinceMs = 0;
  readonly #neededSinceMs = new Map<string, number>();
  readonly #rejoinedMs = new Map<string, number>();
  #idsGiven = 0;
  /** The IDs of the learners that have been in sync. */
  readonly #caughtUp = new Set<string>();
  /** How many members founded the database. */
  #founders: number | undefined;
  /** The end of the acknowledged part of the log, or null if the whole log is acknowledged. */
  #acknowledged: number | null = 0;
  #handsOver = false;

  constructor(set: string, dialect: Dialect, clock: VirtualClock, env: Surroundings, failover = RESILIENT) {
    this.set = set;
    this.dialect = dialect;
    this.#clock = clock;
    this.failover = failover;
    this.#env = env;
    this.#scheduleHealthChecks();
  }

  begin({ leader, term, format, voters, lags }: Beginning): void {
    this.leader = leader;
    this.term = term;
    // No member is running yet, so the election timeout has not started.
    this.missedSinceMs = null;
    this.#written = Math.max(0, ...lags.values());
    for (const [name, lag] of lags) {
      const lagsUntilMs = lag > 0 ? Number.POSITIVE_INFINITY : 0;
      this.#join(Object.assign(this.#copyOf(name), { term, format, end: this.#written - lag, lagsUntilMs }));
    }
    while (this.voters.size < voters) this.voters.add(`m${++this.#idsGiven}`);
    this.#updateWriteState();
  }

  isMember = (pod: string): boolean => [this.set, ...(this.#env.partners?.() ?? [])].includes(pod.replace(/-\d+$/, ''));
  runs = (member: string): boolean => (this.#copies.get(member)?.podUid ?? null) !== null;
  runsAs = (member: string, podUid: string): boolean => this.#copies.get(member)?.podUid === podUid;
  answer = (member: string, path: string, post: unknown): unknown => this.dialect.answer(this, member, path, post);
  idOf = (member: string): string => this.#ids.get(member) ?? '';
  memberOf = (id: string): string => [...this.#ids].find(([, its]) => its === id)?.[0] ?? '';
  /** When the member last rejoined after being removed from the membership. */
  rejoinedMs = (member: string): number | undefined => this.#rejoinedMs.get(member);
  ledTermOf = (member: string): number => this.#copies.get(member)?.ledTerm ?? 0;
  /**
   * Returns the time at which the member became essential: it holds the only up-to-date copy, or is needed for a
   * majority. Returns undefined if the member can be stopped.
   */
  neededSinceMs = (member: string): number | undefined => this.#neededSinceMs.get(member);

  /** Returns the time at which the member fell behind, or undefined if the member is in sync. */
  behindSinceMs(member: string): number | undefined {
    const copy = this.#copyOf(member);
    return copy.end === null ? undefined : copy.endedMs;
  }

  ledForMs(member: string): number {
    return member === this.leader ? this.#clock.monotonic() - this.#leadsSinceMs : 0;
  }

  facts(member: string): MemberFacts {
    const copy = this.#copyOf(member);
    const { term, version, format } = copy;
    const role = member === this.leader ? 'leader' : 'follower';
    return { role, term, version, format, position: this.#endOf(copy), id: this.idOf(member) };
  }

  /** The running members that are replicating from the leader. */
  followers(): readonly string[] {
    const now = this.#clock.monotonic();
    return this.#running()
      .filter(({ name, lagsUntilMs }) => name !== this.leader && lagsUntilMs <= now)
      .map(({ name }) => name);
  }

  /** Why writes are not being acknowledged, or null if they are. */
  whyNoWrites(): Reason | null {
    const { leader, voters } = this;
    if (leader === null) return outage.NoLeaderElected({});
    if (!this.runs(leader)) return this.#whyNoSuccessor(leader);
    if (this.#handsOver) return outage.SwitchoverInProgress({});
    const followers = this.followers();
    const votes = [leader, ...followers].filter((name) => voters.has(this.idOf(name))).length;
    if (!this.#hasMajority(votes)) return outage.NoWriteQuorum({ acknowledging: votes, voters: voters.size });
    return this.failover.synchronous && followers.length === 0 ? outage.NoSynchronousFollower({}) : null;
  }

  /** Returns the reason why the running members have not elected a new leader. */
  #whyNoSuccessor(leader: string): Reason {
    const { electsByMajority, synchronous, mayLose } = this.failover;
    const { length: running } = this.#running();
    if (running === 0) return outage.AllMembersDown({ leader });
    if ((this.dialect.votes || electsByMajority) && running <= this.voters.size / 2)
      return outage.NoElectionQuorum({ leader, running, voters: this.voters.size });
    const isTooFarBehind = this.stranded() > (synchronous ? 0 : mayLose);
    return isTooFarBehind ? outage.FollowersTooFarBehind({ leader }) : outage.LeaderDown({ leader });
  }

  /** Acknowledged writes that no running member has. */
  stranded(): number {
    return this.#beyond(Math.max(0, ...this.#running().map((copy) => this.#endOf(copy))));
  }

  catchUp(member: string): void {
    this.#copyOf(member).lagsUntilMs = 0;
    this.look();
  }

  /** Erases the disk of a member that is not running. */
  wipe(member: string): void {
    Object.assign(this.#copyOf(member), { end: 0, format: 1 });
    const leads = member === this.leader;
    // Without automatic failover, a leader whose disk was erased remains the leader, and the followers replicate its
    // empty log.
    const leadsOn = leads && !Number.isFinite(this.failover.electAfterMs);
    if (leads && !leadsOn) this.leader = null;
    if (this.#sinceMs === null) this.#cutAt(Math.max(...[...this.#copies.values()].map((copy) => this.#endOf(copy))));
    this.#updateWriteState();
  }

  /** Gives the stopped leader a stopped member's disk. That member gets the leader's, or an empty one. */
  giveToLeader(member: string, isExchange: boolean): void {
    const own = this.#copyOf(this.leader ?? '');
    const other = this.#copyOf(member);
    for (const copy of [own, other]) if (copy.podUid !== null) this.ended(copy.name, copy.podUid);
    [own.end, other.end] = [other.end, isExchange ? own.end : 0];
    this.#updateWriteState();
  }

  /**
   * Promotes a member by force, as an administrator can, and returns whether that succeeded. A database with voting
   * accepts only a member that has all acknowledged writes. A database without voting accepts a lagging member too.
   */
  promote(member: string): boolean {
    const copy = this.#copyOf(member);
    if (copy.podUid === null || !this.#hasMajority(this.#running().length)) return false;
    if (this.dialect.votes && this.#beyond(this.#endOf(copy)) > 0) return false;
    if (member !== this.leader) this.#lead(copy);
    return true;
  }

  /** Suspends replication to a follower for `forMs`. */
  lag(member: string, forMs: number): void {
    const copy = this.#copyOf(member);
    if (member === this.leader) return;
    this.#fallBehind(copy);
    copy.lagsUntilMs = this.#clock.monotonic() + forMs;
    this.#updateWriteState();
  }

  /** Ends all replication lag, and removes the votes of members that were scaled away. */
  heal(): void {
    for (const copy of this.#copies.values()) copy.lagsUntilMs = 0;
    for (const [name, id] of this.#ids) {
      if (Number(name.split('-').at(-1)) >= this.#env.replicas() && !this.runs(name)) this.voters.delete(id);
    }
    this.#updateWriteState();
  }

  /** Performs a requested switchover. Throws if it is not possible. */
  handOver(from: string, to: string): object {
    this.#env.recordEvent('switchover requested', `${from} to ${to}`);
    if (from !== this.leader || !this.moveTo(to)) throw new Error('412: no good candidate');
    if (this.failover.handOverMs === 0) return {};
    const pause = (on: boolean): void => {
      this.#handsOver = on;
      this.look();
    };
    pause(true);
    this.#clock.setTimer(this.failover.handOverMs, () => pause(false));
    return {};
  }

  /** Called when a member starts to shut down. A leader may switch over first. */
  stopping(member: string): void {
    const { stepsDown, electAfterMs } = this.failover;
    if (member !== this.leader || !stepsDown || !Number.isFinite(electAfterMs) || this.#sinceMs === null) return;
    const next = this.followers().find((name) => this.behindSinceMs(name) === undefined);
    if (next !== undefined) this.handOver(member, next);
  }

  /** Makes an in-sync member the leader. Returns false if it is not in sync. */
  moveTo(member: string): boolean {
    if (member === this.leader) return this.#sinceMs !== null;
    const copy = this.#copyOf(member);
    if (copy.podUid === null || copy.end !== null || this.#sinceMs === null) return false;
    this.#lead(copy);
    return true;
  }

  removeVoter(id: string): object {
    if (this.#sinceMs === null) throw new Error('503: no leader');
    if (this.voters.delete(id)) this.#env.recordEvent('voter removed', id);
    this.learners.delete(id);
    this.#updateWriteState();
    return {};
  }

  addLearner(member: string): object {
    if (this.#sinceMs === null) throw new Error('503: no leader');
    if (this.learners.size > 0 || this.voters.has(this.idOf(member))) throw new Error('412: cannot add a learner');
    const id = `m${++this.#idsGiven}`;
    this.#ids.set(member, id);
    this.learners.add(id);
    Object.assign(this.#copyOf(member), { end: 0, lagsUntilMs: this.#clock.monotonic() + FIRST_SYNC_MS });
    this.#env.recordEvent('learner added', member);
    return {};
  }

  /**
   * Unlike etcd, it promotes a running learner that is behind, so that a checker can see the request. Only the leader can
   * judge one that is down.
   */
  giveVote(id: string): object {
    const isDown = this.learners.has(id) && this.#copyOf(this.memberOf(id)).podUid === null;
    if (isDown && !this.#caughtUp.has(id))
      throw new Error('412: can only promote a learner member which is in sync with leader');
    if (this.#sinceMs === null || !this.learners.delete(id)) throw new Error('412: not a learner');
    this.voters.add(id);
    this.#rejoinedMs.set(this.memberOf(id), this.#clock.monotonic());
    this.#env.recordEvent(this.#caughtUp.has(id) ? 'promoted' : 'promoted early', this.memberOf(id));
    this.#updateWriteState();
    return {};
  }

  #copyOf(name: string): Copy {
    let copy = this.#copies.get(name);
    if (copy === undefined) {
      copy = { name, podUid: null, version: 0, format: 1, end: 0, endedMs: 0, term: 0, ledTerm: 0, lagsUntilMs: 0 };
      this.#copies.set(name, copy);
    }
    return copy;
  }

  #fallBehind(copy: Copy): void {
    if (copy.end === null) copy.endedMs = this.#clock.monotonic();
    copy.end = this.#endOf(copy);
  }

  #endOf({ end }: Copy): number {
    return end ?? this.#end();
  }

  #end(): number {
    const since = this.#sinceMs;
    return this.#written + (since === null ? 0 : Math.floor((this.#clock.monotonic() - since) / MS_PER_ENTRY));
  }

  #running(): readonly Copy[] {
    const takesPart = (name: string): boolean => !this.dialect.admits || this.voters.has(this.idOf(name));
    return [...this.#copies.values()].filter(({ name, podUid }) => podUid !== null && takesPart(name));
  }

  /** Number of acknowledged writes missing from a log that ends at `end`. */
  #beyond(end: number): number {
    return Math.max(0, (this.#acknowledged ?? this.#end()) - end);
  }

  /** Discards all entries after `end`. */
  #cutAt(end: number): void {
    this.lost += this.#beyond(end);
    if (this.#acknowledged !== null) this.#acknowledged = Math.min(this.#acknowledged, end);
    this.#written = end;
    if (this.#sinceMs !== null) this.#sinceMs = this.#clock.monotonic();
    for (const other of this.#copies.values()) if (other.end !== null) other.end = Math.min(other.end, end);
  }

  started(member: string, podUid: string): void {
    const copy = this.#copyOf(member);
    // A force-deleted pod may still start. Ignore it if another process already has the member's data open.
    if (copy.podUid !== null && !this.#env.isKnown(copy.name, podUid)) return;
    copy.podUid = podUid;
    copy.version = this.#env.versionOf(copy.name, podUid);
    if (copy.version < copy.format)
      this.#env.recordEvent(
        'incompatible format',
        `${copy.name} of version ${copy.version} has data of format ${copy.format}`,
      );
    if (this.#sinceMs === null) {
      this.missedSinceMs ??= this.#clock.monotonic();
      if (member === this.leader) this.#cutAt(this.#endOf(copy));
    }
    this.#join(copy);
    this.#updateWriteState();
  }

  #join({ name }: Copy): void {
    if (this.voters.has(this.idOf(name))) return;
    this.#founders ??= this.#env.replicas();
    const isFounder = !this.#ids.has(name) && Number(name.split('-').at(-1)) < this.#founders;
    if (this.dialect.admits && !isFounder) return;
    if (this.#ids.has(name)) this.#rejoinedMs.set(name, this.#clock.monotonic());
    const given = `m${++this.#idsGiven}`;
    this.#ids.set(name, given);
    this.voters.add(given);
  }

  /**
   * Called when a member's process exits. Freezes its log at the current position. The other members keep the entries
   * that they have already received.
   */
  ended(member: string, podUid: string): void {
    const copy = this.#copyOf(member);
    if (copy.podUid !== podUid) return;
    this.#fallBehind(copy);
    copy.podUid = null;
    this.#updateWriteState();
  }

  /** Updates the write state. Writes continue while there is a leader and, if members vote, a majority. */
  #updateWriteState(): void {
    const running = this.#running();
    const leads = running.some(({ name }) => name === this.leader) && this.#hasMajority(running.length);
    const now = this.#clock.monotonic();
    if (leads !== (this.#sinceMs !== null)) {
      this.#written = this.#end();
      this.#sinceMs = leads ? now : null;
      this.missedSinceMs = leads ? null : now;
    }
    const end = this.#end();
    for (const copy of this.#copies.values()) {
      const others = running.filter((other) => other !== copy);
      const isNeeded = this.dialect.votes
        ? this.#hasMajority(running.length) && !this.#hasMajority(others.length)
        : this.#endOf(copy) === end && !others.some((other) => this.#endOf(other) === end);
      if (copy.podUid === null || !isNeeded) this.#neededSinceMs.delete(copy.name);
      else if (!this.#neededSinceMs.has(copy.name)) this.#neededSinceMs.set(copy.name, now);
    }
    this.#acknowledged = this.whyNoWrites() === null ? null : (this.#acknowledged ?? end);
    this.#env.judged?.(this);
  }

  #hasMajority(count: number): boolean {
    return !this.dialect.votes || count > this.voters.size / 2;
  }

  #scheduleHealthChecks(): void {
    this.#clock.setTimer(this.failover.lookMs, () => {
      this.look();
      this.#scheduleHealthChecks();
    });
  }

  /** One round of health checks between members: elects a leader if needed and lets followers catch up. */
  look(): void {
    const now = this.#clock.monotonic();
    const running = this.#running();
    if (this.#sinceMs === null) this.#elect(running, now - (this.missedSinceMs ?? now));
    if (this.#sinceMs !== null) {
      for (const copy of running) {
        // A member that was removed from the voters rejoins if its ordinal is still below the set's replica count.
        if (Number(copy.name.split('-').at(-1)) < this.#env.replicas()) this.#join(copy);
        if (copy.lagsUntilMs > now) continue;
        copy.end = null;
        copy.term = this.term;
      }
      this.#teachLearners();
      if (running.length >= this.#env.replicas()) this.#convert(running);
    }
    this.#updateWriteState();
  }

  #teachLearners(): void {
    for (const id of this.learners) {
      const copy = this.#copyOf(this.memberOf(id));
      if (copy.podUid === null || copy.lagsUntilMs > this.#clock.monotonic()) continue;
      Object.assign(copy, { end: null, term: this.term });
      this.#caughtUp.add(id);
    }
  }

  /** Upgrades the data format once all members can read the new one. */
  #convert(running: readonly Copy[]): void {
    const format = Math.min(...running.map(({ version }) => version));
    if (running.every((copy) => copy.format < format)) this.#env.recordEvent('converted', `${format}`);
    for (const copy of running) copy.format = Math.max(copy.format, format);
  }

  #elect(running: readonly Copy[], missedMs: number): void {
    const { electAfterMs, giveUpAfterMs } = this.failover;
    if (this.#whyNoSuccessor(this.leader ?? '').reason !== 'LeaderDown') return;
    const old = running.find(({ name }) => name === this.leader);
    const best = running.reduce((one, other) => (this.#endOf(other) > this.#endOf(one) ? other : one));
    const hasAll = this.#endOf(best) === this.#end();
    if (old !== undefined && this.#endOf(old) === this.#end()) this.#lead(old);
    else if (missedMs > giveUpAfterMs || (hasAll && (missedMs > electAfterMs || this.term === 0))) this.#lead(best);
  }

  #lead(copy: Copy): void {
    const end = this.#endOf(copy);
    const lost = this.#end() - end;
    this.#cutAt(end);
    copy.end = null;
    copy.lagsUntilMs = 0;
    if (this.leader !== copy.name) this.#leadsSinceMs = this.#clock.monotonic();
    this.leader = copy.name;
    copy.term = ++this.term;
    copy.ledTerm = this.term;
    this.#env.recordEvent(
      'leads',
      `${copy.name} in term ${this.term}${lost > 0 ? `, without the last ${lost} entries` : ''}`,
    );
    this.#updateWriteState();
  }
}
