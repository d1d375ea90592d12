import type { SeededRandom } from '../time/seeded-random.ts';
import type { VirtualClock } from '../time/virtual-clock.ts';

const PARTITIONS = 8;
const REPLICAS = 3;
const MIN_IN_SYNC = 2;
const TICK_MS = 2000;

interface Partition {
  readonly replicas: Set<string>;
  readonly inSync: Set<string>;
  /**
   * Present while one of the partition's replicas is moving to another member. The old replica is dropped only after
   * the new replica is in sync.
   */
  moving?: { readonly from: string; readonly to: string; readonly untilMs: number } | undefined;
}

interface Node {
  podUid: string | null;
  version: string;
  recoversUntilMs: number;
  lagsUntilMs: number;
}

interface Surroundings {
  versionOf(member: string, podUid: string): string;
  /** Whether the API still has the pod. A pod that was force-deleted may go on running. */
  isKnown(member: string, podUid: string): boolean;
  /** Whether the member is within its StatefulSet's replicas. */
  isWanted(member: string): boolean;
  recordEvent(what: string, member: string): void;
}

/**
 * Simulates a leaderless database under constant writes. Each partition has three replicas. The actions in
 * `SHARDED_PROFILE` add members to `maintenance` or `excluded`. A member stays there, even across restarts, until
 * another action removes it.
 */
export class ShardedDatabase {
  /** Members in maintenance, with the time by which their clients will have moved to other members. */
  readonly maintenance = new Map<string, number>();
  /** Members that receive no new replicas, and whose replicas are moved away. */
  readonly excluded = new Set<string>();
  readonly #clock: VirtualClock;
  readonly #random: SeededRandom;
  readonly #env: Surroundings;
  readonly #nodes = new Map<string, Node>();
  readonly #partitions: readonly Partition[];
  readonly #neededSinceMs = new Map<string, number>();

  constructor(clock: VirtualClock, random: SeededRandom, env: Surroundings) {
    this.#clock = clock;
    this.#random = random;
    this.#env = env;
    this.#partitions = Array.from({ length: PARTITIONS }, () => ({ replicas: new Set(), inSync: new Set() }));
    this.#keepWorking();
  }

  isMember = (pod: string): boolean => /^database(-\w+)?-\d+$/.test(pod);
  runs = (member: string): boolean => (this.#nodes.get(member)?.podUid ?? null) !== null;
  runsAs = (member: string, podUid: string): boolean => this.#nodes.get(member)?.podUid === podUid;
  isRecovering = (member: string): boolean =>
    this.runs(member) && this.#nodes.get(member)!.recoversUntilMs > this.#now();
  isPrepared = (member: string): boolean => (this.maintenance.get(member) ?? Number.POSITIVE_INFINITY) <= this.#now();
  replicasOn = (member: string): number => this.#partitions.filter(({ replicas }) => replicas.has(member)).length;
  /**
   * Returns since when the member has been unsafe to stop, or undefined if it is safe. A stop is unsafe if it would
   * leave a partition with fewer than MIN_IN_SYNC in-sync replicas.
   */
  neededSinceMs = (member: string): number | undefined => this.#neededSinceMs.get(member);
  versions = (): ReadonlySet<string> =>
    new Set([...this.#nodes].flatMap(([name, node]) => (this.runs(name) ? node.version : [])));

  started(member: string, podUid: string): void {
    const known = this.#nodes.get(member);
    if (known?.podUid != null && !this.#env.isKnown(member, podUid)) return;
    const recoversUntilMs = this.#now() + (this.#random.chance(0.3) ? this.#random.int(1000, 45_000) : 0);
    const version = this.#env.versionOf(member, podUid);
    this.#nodes.set(member, { podUid, version, recoversUntilMs, lagsUntilMs: 0 });
    this.#update();
  }

  ended(member: string, podUid: string): void {
    if (!this.runsAs(member, podUid)) return;
    this.#nodes.get(member)!.podUid = null;
    this.#update();
  }

  lag(member: string, forMs: number): void {
    const node = this.#nodes.get(member);
    if (node !== undefined) node.lagsUntilMs = this.#now() + forMs;
    this.#update();
  }

  /**
   * Simulates an administrator's repair: ends all lag, and drops the members that were scaled away, so that their
   * replicas are recreated on other members.
   */
  heal(): void {
    for (const [name, node] of this.#nodes) {
      node.lagsUntilMs = 0;
      if (!this.runs(name) && !this.#env.isWanted(name)) this.#drop(name);
    }
    this.#update();
  }

  /** Responds to the requests of `SHARDED_PROFILE`. */
  answer(member: string, path: string): unknown {
    const [verb = '', subject = member] = path.split('/');
    if (verb === 'status') return this.#status(member);
    this.#env.recordEvent(verb, subject);
    switch (verb) {
      case 'prepare':
        if (!this.maintenance.has(subject)) this.maintenance.set(subject, this.#now() + this.#random.int(0, 12_000));
        return { done: this.isPrepared(subject) };
      case 'resume':
        this.maintenance.delete(subject);
        return { done: this.#random.chance(0.7) };
      case 'exclude': {
        this.excluded.add(subject);
        const remaining = this.replicasOn(subject);
        const others = [...this.#nodes.keys()].filter((name) => !this.excluded.has(name) && this.runs(name));
        return { done: remaining === 0, remaining, blocked: remaining > 0 && others.length < REPLICAS };
      }
      case 'include':
        this.excluded.delete(subject);
        return { done: this.#random.chance(0.7) };
      case 'unregister':
        this.excluded.delete(subject);
        if (!this.runs(subject)) this.#drop(subject);
        return { done: this.#random.chance(0.7) };
      default:
        return { done: this.#random.chance(0.4) };
    }
  }

  #status(member: string): object {
    const own = this.#partitions.filter(({ replicas, moving }) => replicas.has(member) && moving?.to !== member);
    return {
      version: this.#nodes.get(member)?.version,
      recovering: this.isRecovering(member),
      healthy: own.every(({ inSync }) => inSync.has(member)),
      mayStop: !this.#neededSinceMs.has(member),
      mayLeave: this.replicasOn(member) === 0,
    };
  }

  #now = (): number => this.#clock.monotonic();
  #keepsUp = (member: string): boolean =>
    this.runs(member) && !this.isRecovering(member) && this.#nodes.get(member)!.lagsUntilMs <= this.#now();

  #drop(member: string): void {
    this.#nodes.delete(member);
    for (const { replicas, inSync } of this.#partitions) for (const set of [replicas, inSync]) set.delete(member);
  }

  #update(): void {
    for (const { inSync } of this.#partitions) for (const name of inSync) if (!this.#keepsUp(name)) inSync.delete(name);
    for (const name of this.#nodes.keys()) {
      const isNeeded = this.#partitions.some(
        ({ replicas, inSync }) => replicas.size > MIN_IN_SYNC && inSync.has(name) && inSync.size <= MIN_IN_SYNC,
      );
      if (!isNeeded) this.#neededSinceMs.delete(name);
      else if (!this.#neededSinceMs.has(name)) this.#neededSinceMs.set(name, this.#now());
    }
  }

  #place(partition: Partition): void {
    const { replicas, inSync, moving } = partition;
    if (moving !== undefined) {
      const isCancelled = !this.excluded.has(moving.from) || this.excluded.has(moving.to) || !this.runs(moving.to);
      if (!isCancelled && !inSync.has(moving.to)) return;
      for (const set of [replicas, inSync]) set.delete(isCancelled ? moving.to : moving.from);
      partition.moving = undefined;
    }
    const free = [...this.#nodes.keys()].filter(
      (name) => this.#keepsUp(name) && !this.excluded.has(name) && !replicas.has(name),
    );
    // Choose the member with the fewest replicas. Newer members then fill up too, so that a scale-down has data to
    // move.
    const [to] = free.sort((a, b) => this.replicasOn(a) - this.replicasOn(b));
    if (to === undefined) return;
    const from = [...replicas].find((name) => this.excluded.has(name));
    if (replicas.size < REPLICAS) replicas.add(to);
    else if (from !== undefined) {
      replicas.add(to);
      partition.moving = { from, to, untilMs: this.#now() + this.#random.int(2000, 40_000) };
    } else if (this.replicasOn(to) < 2 && inSync.size === REPLICAS) {
      const [fullest] = [...replicas].sort((a, b) => this.replicasOn(b) - this.replicasOn(a));
      for (const set of [replicas, inSync]) set.add(to).delete(fullest!);
    }
  }

  #keepWorking(): void {
    this.#clock.setTimer(TICK_MS, () => {
      for (const partition of this.#partitions) {
        const { replicas, inSync, moving } = partition;
        const isCopying = (name: string): boolean => moving?.to === name && moving.untilMs > this.#now();
        for (const name of replicas) if (this.#keepsUp(name) && !isCopying(name)) inSync.add(name);
        this.#place(partition);
      }
      this.#update();
      this.#keepWorking();
    });
  }
}

const fact = (name: string) => ({ json: `.${name}` });
const action = (path: string) => ({ http: { port: 1, path, post: {} }, until: fact('done') });

/** The spec of the sharded database's DataProfile. */
export const SHARDED_PROFILE = {
  images: ['sharded'],
  verdicts: true,
  observe: [
    {
      http: { port: 1, path: 'status' },
      facts: Object.fromEntries(
        ['version', 'recovering', 'healthy', 'mayStop', 'mayLeave'].map((name) => [name, fact(name)]),
      ),
    },
  ],
  actions: {
    beforeStop: { ...action('prepare/{member}'), sendTo: 'member' },
    afterStart: action('resume/{member}'),
    drain: { ...action('exclude/{member}'), remaining: fact('remaining'), blocked: fact('blocked') },
    cancelDrain: action('include/{member}'),
    afterLeave: action('unregister/{member}'),
    afterRollout: action('upgrade'),
  },
};
