import type { Journal, JournalEntry } from '../observe/journal.ts';
import type { VirtualClock } from '../time/virtual-clock.ts';
import type { Dialect } from './dialects.ts';

/** What a member keeps on its disk: it outlives its pods. */
interface Copy {
  readonly name: string;
  /** Uid of the pod whose process has it open; null while none does. */
  podUid: string | null;
  /** Of the program that runs, or ran last. */
  version: number;
  format: number;
  /** Where its log ends; null: it gets every entry as it is written. */
  end: number | null;
  endedMs: number;
  /** The newest term it knows, and the newest it led in. */
  term: number;
  ledTerm: number;
  /** It gets nothing until then. */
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
/** How often members look at each other: who is behind catches up, and who is missed is replaced. */
const LOOK_MS = 2_000;
const ELECT_AFTER_MS = 6_000;
/** So long the members wait for one that has more than they: then they go on without what only it has. */
const GIVE_UP_AFTER_MS = 90_000;

/** What the API says of the set. */
export interface Wanted {
  /** Version of the program in a pod, by the tag of its image. */
  versionOf(member: string, podUid: string): number;
  /** Whether the API still knows a pod: one that was forgotten by force may go on running. */
  isKnown(member: string, podUid: string): boolean;
  replicas(): number;
}

/**
 * The database whose members a set runs, as the truth has it: copies of one log under a steady write load, terms, votes, formats. It
 * elects its leaders by itself. A write is acknowledged when every member that keeps up has it.
 */
export class Database {
  readonly set: string;
  readonly dialect: Dialect;
  leader: string | null = null;
  term = 0;
  /** Ids of who has a vote; a member that was struck off comes back under another. */
  readonly voters = new Set<string>();
  readonly #clock: VirtualClock;
  readonly #journal: Journal;
  readonly #wanted: Wanted;
  readonly #copies = new Map<string, Copy>();
  readonly #ids = new Map<string, string>();
  /** Entries up to `#sinceMs`; null: nothing is written now. */
  #written = 0;
  #sinceMs: number | null = null;
  /** Since when nothing is written; null while there is a leader. */
  missedSinceMs: number | null = 0;
  #leadsSinceMs = 0;
  readonly #neededSinceMs = new Map<string, number>();
  #idsGiven = 0;

  constructor(set: string, dialect: Dialect, clock: VirtualClock, journal: Journal, wanted: Wanted) {
    this.set = set;
    this.dialect = dialect;
    this.#clock = clock;
    this.#journal = journal;
    this.#wanted = wanted;
    journal.on((entry) => this.#on(entry));
    this.#look();
  }

  isMember = (pod: string): boolean => pod.replace(/-\d+$/, '') === this.set;
  runs = (member: string): boolean => (this.#copies.get(member)?.podUid ?? null) !== null;
  runsAs = (member: string, podUid: string): boolean => this.#copies.get(member)?.podUid === podUid;
  idOf = (member: string): string => this.#ids.get(member) ?? '';
  memberOf = (id: string): string => [...this.#ids].find(([, its]) => its === id)?.[0] ?? '';
  ledTermOf = (member: string): number => this.#copies.get(member)?.ledTerm ?? 0;
  /** Since when nobody else has what it has, or the others would have no majority; undefined while it can be spared. */
  neededSinceMs = (member: string): number | undefined => this.#neededSinceMs.get(member);

  /** Since when it does not get what is written; undefined while it does. */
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

  /** Falls behind for a while. */
  lag(member: string, forMs: number): void {
    const copy = this.#copyOf(member);
    if (member === this.leader) return;
    this.#fallBehind(copy);
    copy.lagsUntilMs = this.#clock.monotonic() + forMs;
    this.#judge();
  }

  /** Nothing holds anybody back any more, and who is gone has no vote. */
  heal(): void {
    for (const copy of this.#copies.values()) copy.lagsUntilMs = 0;
    for (const [name, id] of this.#ids) {
      if (Number(name.split('-').at(-1)) >= this.#wanted.replicas() && !this.runs(name)) this.voters.delete(id);
    }
    this.#judge();
  }

  /** Asked to hand over; throws an Error where it cannot. */
  handOver(from: string, to: string): object {
    this.#tell('asked to hand over', `${from} to ${to}`);
    if (from !== this.leader || !this.moveTo(to)) throw new Error('412: no good candidate');
    return {};
  }

  /** Makes a member the leader that has everything; false where it has not. */
  moveTo(member: string): boolean {
    if (member === this.leader) return this.#sinceMs !== null;
    const copy = this.#copyOf(member);
    if (copy.podUid === null || copy.end !== null || this.#sinceMs === null) return false;
    this.#lead(copy);
    return true;
  }

  strikeOff(id: string): object {
    if (this.#sinceMs === null) throw new Error('503: no leader');
    if (this.voters.delete(id)) this.#tell('struck off', id);
    this.#judge();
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

  #on(entry: JournalEntry): void {
    if (entry.kind !== 'started' && entry.kind !== 'exited') return;
    const { pod, podUid, init } = entry.container;
    const name = pod.slice(pod.indexOf('/') + 1);
    if (init || !this.isMember(name)) return;
    const copy = this.#copyOf(name);
    if (entry.kind === 'started') this.#started(copy, podUid);
    else if (copy.podUid === podUid) this.#ended(copy);
  }

  #started(copy: Copy, podUid: string): void {
    // Whoever is known has the data open, and keeps them.
    if (copy.podUid !== null && !this.#wanted.isKnown(copy.name, podUid)) return;
    copy.podUid = podUid;
    copy.version = this.#wanted.versionOf(copy.name, podUid);
    if (copy.version < copy.format)
      this.#tell('spoilt', `${copy.name} of version ${copy.version} has data of format ${copy.format}`);
    this.#join(copy);
    this.#judge();
  }

  #join({ name }: Copy): void {
    if (this.voters.has(this.idOf(name))) return;
    const given = `m${++this.#idsGiven}`;
    this.#ids.set(name, given);
    this.voters.add(given);
  }

  /** What was written until now every member has that kept up, and none of them gets more from one that is gone. */
  #ended(copy: Copy): void {
    this.#fallBehind(copy);
    copy.podUid = null;
    this.#judge();
  }

  /** Writes go on while there is a leader and, where members vote, a majority. */
  #judge(): void {
    const running = [...this.#copies.values()].filter(({ podUid }) => podUid !== null);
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
  }

  #hasMajority(count: number): boolean {
    return !this.dialect.votes || count > this.voters.size / 2;
  }

  #look(): void {
    this.#clock.setTimer(LOOK_MS, () => {
      const now = this.#clock.monotonic();
      const running = [...this.#copies.values()].filter(({ podUid }) => podUid !== null);
      if (this.#sinceMs === null) this.#elect(running, now - (this.missedSinceMs ?? now));
      if (this.#sinceMs !== null) {
        for (const copy of running) {
          // Struck off, and to stay after all.
          if (Number(copy.name.split('-').at(-1)) < this.#wanted.replicas()) this.#join(copy);
          if (copy.lagsUntilMs > now) continue;
          copy.end = null;
          copy.term = this.term;
        }
        // Once all can read it, the data become newer.
        const format = Math.min(...running.map(({ version }) => version));
        for (const copy of running.length >= this.#wanted.replicas() ? running : [])
          copy.format = Math.max(copy.format, format);
      }
      this.#judge();
      this.#look();
    });
  }

  #elect(running: readonly Copy[], missedMs: number): void {
    if (running.length === 0 || !this.#hasMajority(running.length)) return;
    const old = running.find(({ name }) => name === this.leader);
    const best = running.reduce((one, other) => (this.#endOf(other) > this.#endOf(one) ? other : one));
    const hasAll = this.#endOf(best) === this.#end();
    if (old !== undefined && this.#endOf(old) === this.#end()) this.#lead(old);
    else if (missedMs > GIVE_UP_AFTER_MS || (hasAll && (missedMs > ELECT_AFTER_MS || this.term === 0)))
      this.#lead(best);
  }

  #lead(copy: Copy): void {
    const end = this.#endOf(copy);
    const lost = this.#end() - end;
    this.#written = end;
    if (this.#sinceMs !== null) this.#sinceMs = this.#clock.monotonic();
    for (const other of this.#copies.values()) if (other.end !== null) other.end = Math.min(other.end, end);
    copy.end = null;
    if (this.leader !== copy.name) this.#leadsSinceMs = this.#clock.monotonic();
    this.leader = copy.name;
    copy.term = ++this.term;
    copy.ledTerm = this.term;
    this.#tell('leads', `${copy.name} in term ${this.term}${lost > 0 ? `, without the last ${lost} entries` : ''}`);
    this.#judge();
  }

  #tell(what: string, detail: string): void {
    this.#journal.add({ kind: 'data', what, detail });
  }
}
