// Random histories of one store. Each backup has what Perdure records, and the truth that only the oracle sees.
import { rfc3339 } from '../../src/base/time.ts';
import type { Candidate, RetentionRules } from '../../src/operations/backup/retention/decide.ts';
import { SeededRandom } from '../../src/simulator/time/seeded-random.ts';

const DAY = 86_400_000;
/** The nightly schedule is the older one. */
export const [COMMAND, NIGHTLY, HOURLY] = ['command-line', 'schedule/nightly', 'schedule/hourly'];

export interface Saved {
  readonly name: string;
  readonly namespace: string;
  readonly takenAt: number;
  readonly isMisdated: boolean;
  /** Who took it. Undefined if an earlier release did. */
  readonly owner: string | undefined;
  /** Its owner may restore to any time after it. */
  readonly needsLog: boolean;
  /** The amount of each body of data. A body that is lost and created again gets a new key. */
  readonly holds: ReadonlyMap<string, number>;
  /** Its entries in the store. */
  readonly entries: readonly string[];
  /** The pieces that were archived from its database after it. */
  readonly log: string[];
  readonly recorded: Candidate;
  isBad: boolean;
  isVerified: boolean;
  /** The user has accepted the loss of its data. */
  isWaived: boolean;
}

/** One run of retention. */
export interface Run {
  readonly now: number;
  readonly rules: RetentionRules;
  readonly taken: Saved;
  readonly before: readonly Saved[];
  readonly deleted: ReadonlySet<string>;
  readonly isListingIncomplete: boolean;
  readonly isRestoring: boolean;
  readonly hasClusterTime: boolean;
  /** The API server's time is unknown, and the previous backup's may be wrong. */
  readonly isTimeUnknown: boolean;
}

export const holdsAllOf = (newer: Saved, older: Saved): boolean =>
  [...older.holds].every(([body, amount]) => (newer.holds.get(body) ?? -1) >= amount);

/** Amounts are either equal or far apart, so that the oracle needs no threshold. */
const AMOUNTS = [0, 100, 10_000];

export class History {
  readonly #random: SeededRandom;
  readonly #listing = new Map<string, readonly string[]>();
  readonly #setup;
  readonly #sites;
  #saved: Saved[] = [];
  #now = Date.parse('2026-01-01T00:00:00Z');
  #ids = 0;
  #restoringUntil = 0;
  #reported: readonly string[] = [];

  constructor(seed: number) {
    const random = new SeededRandom(seed);
    this.#random = random;
    this.#setup = {
      database: random.pick(['none', 'with-id', 'with-id', 'without-id']),
      isApplication: random.chance(0.3),
      isRestic: random.chance(0.4),
      owners: random.pick([[COMMAND], [NIGHTLY], [NIGHTLY, COMMAND], [NIGHTLY, HOURLY, COMMAND]]),
      upgradedAt: this.#now + random.pick([0, 0, 10 * DAY]),
    };
    // The second has the same names in another cluster.
    this.#sites = ['shop', 'shop', 'staging'].map((namespace) => ({ namespace, ...this.#install() }));
  }

  #install() {
    const id = () => `id${++this.#ids}`;
    return { uid: id(), database: id(), dataClaim: id(), filesClaim: id(), rows: 10_000, files: 10_000 };
  }

  *runs(decide): Generator<Run> {
    const random = this.#random;
    for (let steps = random.int(5, 40); steps > 0; steps--) {
      this.#now += random.pick([60_000, DAY / 24, DAY, DAY, 9 * DAY]) + 1000;
      const site = random.chance(0.85) ? this.#sites[0] : random.pick(this.#sites);
      if (random.chance(0.5)) this.#disturb(site);
      else {
        const owner = this.#now > this.#setup.upgradedAt ? random.pick(this.#setup.owners) : undefined;
        const prunes = owner !== undefined && random.chance(0.8);
        const taken = this.#backUp(site, owner, prunes || owner !== COMMAND);
        if (prunes) yield this.#prune(taken, decide);
      }
    }
  }

  #disturb(site): void {
    const random = this.#random;
    const { uid, database, dataClaim, filesClaim } = this.#install();
    const change = (fields: object) => () => Object.assign(site, fields);
    const recent = (act: (backup: Saved) => void) => () =>
      this.#saved.length > 0 && act(random.pick(this.#saved.slice(-3)));
    const verify = (backup: Saved): void => {
      if (backup.isBad) return;
      backup.isVerified = true;
      backup.recorded.backup.status.verifiedAt = rfc3339(this.#now);
    };
    const spoil = (backup: Saved): void => {
      backup.isBad = true;
      if (random.chance(0.6)) backup.recorded.isWhole = false;
      else backup.recorded.backup.status.testFailedAt = rfc3339(this.#now);
    };
    random.weighted<() => unknown>([
      [change({ uid, database, dataClaim, filesClaim }), 1],
      // A restore in place keeps the database's ID.
      [change({ uid, dataClaim, filesClaim }), 1],
      [change({ database, dataClaim }), 1],
      [change({ filesClaim }), 1],
      [change({ rows: random.pick(AMOUNTS) }), 1],
      [change({ files: random.pick(AMOUNTS) }), 1],
      [recent(verify), 5],
      [recent(spoil), 3],
      [() => this.#archive(site), 4],
      [() => this.#startRestore(), 2],
    ])();
  }

  #startRestore(): void {
    this.#restoringUntil = this.#now + 1_800_000;
    this.#listing.set(`restoring.db.until-${this.#restoringUntil / 1000}-a`, ['data']);
  }

  #archive({ uid, database }): void {
    const name = `log.db.${uid}.${database}.1-${this.#now}-abcd`;
    for (const { recorded, log } of this.#saved) {
      if (recorded.backup.spec.uid !== uid || recorded.backup.status.log?.database !== database) continue;
      log.push(name);
      this.#listing.set(name, ['backup.yaml', 'data']);
    }
  }

  #backUp({ namespace, uid, database, dataClaim, filesClaim, rows, files }, owner, needsLog): Saved {
    const [random, setup, now] = [this.#random, this.#setup, this.#now];
    const aheadMs = random.chance(0.07) ? random.pick([3 * DAY, 365 * DAY]) : 0;
    const holdsUntil = rfc3339(now + aheadMs);
    const name = `db-${holdsUntil.replace(/[-:]/g, '').toLowerCase()}`;
    const hasDatabase = setup.database !== 'none';
    const hasFiles = !hasDatabase || random.chance(0.9);
    const about = (amount: number): number => Math.round(amount * (1 + random.float() / 2));
    const proof = { holdsUntil, source: { bytes: 1000 }, readBack: random.chance(0.96) };
    const ownership = owner && { owner, keepsLog: needsLog || undefined };
    const workload = {
      metadata: { name, namespace },
      spec: { statefulSet: 'db', uid, member: 'db-0', method: hasDatabase ? undefined : 'volumes', ...ownership },
      status: {
        ...proof,
        contents: hasDatabase ? { total: about(rows) } : undefined,
        log: setup.database === 'with-id' ? { database, term: 1, from: now, to: now + 1 } : undefined,
        volumes: hasFiles ? [{ claim: 'files', entries: about(files) + 1 }] : [],
        inventory: { saved: [], notSaved: [], claimUids: { 'data-db-0': dataClaim, files: filesClaim } },
      },
    };
    const backup = setup.isApplication
      ? {
          ...workload,
          spec: { statefulSet: 'db', uid: 'release db', method: 'application', ...ownership },
          status: proof,
        }
      : workload;
    const holds = new Map<string, number>();
    // A database without an ID may have its data on either claim.
    if (hasDatabase) holds.set(`${uid} ${database} ${setup.database === 'without-id' ? filesClaim : ''}`, rows);
    if (hasFiles) holds.set(filesClaim, files);
    const entries = setup.isApplication ? [name, `${name}.sts.db`] : [name];
    for (const entry of entries) this.#listing.set(entry, ['backup.yaml', 'data']);
    const recorded = { backup, workloads: [workload], isWhole: true };
    const state = { isMisdated: aheadMs > 0, isBad: !proof.readBack, isVerified: false, isWaived: false };
    this.#saved.push({ name, namespace, takenAt: now, owner, needsLog, holds, entries, log: [], recorded, ...state });
    return this.#saved.at(-1)!;
  }

  #prune(taken: Saved, decide): Run {
    const [random, before, now] = [this.#random, this.#saved, this.#now];
    const others = before.slice(0, -1);
    const named = others.filter(({ name }) => this.#reported.includes(name) && random.chance(0.1));
    const keepForMs = random.pick([undefined, undefined, 2 * DAY, 20 * DAY]);
    const acceptChanges = named.map(({ name }) => name);
    const rules = { keep: random.int(1, 3), keepForMs, acceptChanges, keepUnowned: taken.owner === HOURLY };
    for (const each of others) each.isWaived ||= named.some((last) => each.name <= last.name && holdsAllOf(last, each));
    const hidden = others.length > 0 && random.chance(0.05) ? random.pick(others) : undefined;
    const clusterTime = random.chance(0.9) ? now : undefined;
    const facts = {
      taken: taken.recorded,
      others: others.filter((each) => each !== hidden).map(({ recorded }) => recorded),
      listing: hidden === undefined ? this.#listing : new Map(this.#listing).set(hidden.name, ['data']),
      listingError: hidden && 'a snapshot cannot be loaded',
      isRestic: this.#setup.isRestic,
      clusterTime,
    };
    const { backups, accepted, logPieces, leftovers } = decide(facts, rules);
    const outdated = backups.filter(({ reason }) => reason === 'Outdated').map(({ name }) => name);
    const deleted = new Set<string>([...outdated, ...logPieces, ...leftovers]);
    for (const name of accepted) this.#listing.set(name, [...this.#listing.get(name)!, 'accepted']);
    for (const name of deleted) this.#listing.delete(name);
    this.#saved = before.filter(({ name }) => !deleted.has(name));
    this.#reported = backups.filter(({ change }) => change).map(({ name }) => name);
    const isTimeUnknown = clusterTime === undefined && taken.isMisdated && others.some((each) => each.isMisdated);
    // With two wrong clocks, a marker is taken to have expired.
    if (isTimeUnknown) this.#restoringUntil = 0;
    const isRestoring = now < this.#restoringUntil;
    return {
      now,
      rules,
      taken,
      before,
      deleted,
      isListingIncomplete: hidden !== undefined,
      isRestoring,
      hasClusterTime: clusterTime !== undefined,
      isTimeUnknown,
    };
  }
}
