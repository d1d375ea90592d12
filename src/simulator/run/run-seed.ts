import type { CheckerDefinition } from '../checkers/checker.ts';
import { CHECKERS } from '../checkers/index.ts';
import { FAULTS } from '../faults/index.ts';
import { type JournalEntry, line } from '../observe/journal.ts';
import { drawAutoscaler } from '../operations/autoscalers.ts';
import { setUpCluster, themesOf } from '../operations/cluster.ts';
import { drawDatabase, repairDatabase } from '../operations/data.ts';
import { OPERATIONS, operationsFor } from '../operations/index.ts';
import { drawSet } from '../operations/manifests.ts';
import { repair } from '../operations/repair.ts';
import { runScene } from '../operations/scenes/index.ts';
import { SET_NAMES } from '../operations/sets.ts';
import { drawShardedDatabase, repairSharded } from '../operations/sharded.ts';
import { drawWorkload, FIRST_WORKLOADS } from '../operations/workloads.ts';
import { SeededRandom } from '../time/seeded-random.ts';
import { SELDOM_SIGNS_OF_LIFE } from '../world/signs-of-life.ts';
import { World } from '../world/world.ts';
import { Generator } from './generator.ts';
import type { Finding, Outcome, Step } from './outcome.ts';
import { isMaterial } from './quiet.ts';
import { CheckerWatch } from './watch.ts';

interface RunOptions {
  readonly seed: number;
  /** Length of the fault phase. Default: 21 minutes, or 10 with the `database` theme. */
  readonly faultMs?: number;
  /** Steps to run instead of generated ones, for replay and shrinking. */
  readonly steps?: readonly Step[];
  /** Number of faults and operations to generate. Default: 296; 120 with the `database` theme; 70 with `sharded`. */
  readonly count?: number;
  readonly checkers?: readonly CheckerDefinition[];
}

const MINUTE_MS = 60_000;
const FAULT_MS = 21 * MINUTE_MS;
/** The default number of generated steps. With the creation of the initial sets, a run has a little over 300 steps. */
const COUNT = 296;
/** Seeds with a database have only one StatefulSet, so they get a shorter fault phase and fewer steps. */
const DATABASE_FAULT_MS = 10 * MINUTE_MS;
const DATABASE_COUNT = 120;
/** Sharded databases get fewer steps, because long-running actions need fault-free periods to make progress. */
const SHARDED_COUNT = 70;
/** After faults stop, the cluster must reach a steady state within this time. The longest upstream backoff is 1000 s. */
const SETTLE_MS = 60 * MINUTE_MS;
/** The cluster is in a steady state once there has been no significant write (see `isMaterial`) for this long. */
const REST_MS = 5.5 * MINUTE_MS;
/**
 * Once the cluster is steady, the controllers are restarted. They must then make no significant write for this long.
 */
const IDLE_CHECK_MS = 2 * MINUTE_MS;
/** A run continues for at least this long after the faults end. With FAULT_MS, that makes 30 virtual minutes. */
const MIN_RECOVERY_MS = 9 * MINUTE_MS;
const ZONES = ['a', 'b', 'c'];
const NODES = 5;
/**
 * Only one in this many seeds records Events and managedFields. Both are costly, and the checks do not depend on them:
 * Events are a fifth of all writes, and managedFields make up most of each object.
 */
const FULL_EVERY = 16;
/** One in this many seeds enables the MaxUnavailableStatefulSet feature gate, which is off by default in 1.36. */
const BUDGET_EVERY = 3;
/** Every other seed with a database has its guard in the operator, as on another cluster. */
const WEBHOOK_PERIOD = 32;
/** All nodes have registered by this time. */
const REGISTERED_MS = 5_000;
/** Number of StatefulSets created at the start. */
const FIRST_SETS = 6;

/** The nodes of every simulated cluster: five in three zones. */
const WORLD_NODES = Array.from({ length: NODES }, (_, i) => ({
  name: `n${i + 1}`,
  zone: ZONES[i % ZONES.length]!,
}));

/**
 * Runs one seed: starts a cluster, applies faults and user operations, then ends all faults and requires the cluster to converge
 * and stay idle. Never rejects: any failure becomes the outcome's finding.
 */
export async function runSeed(options: RunOptions): Promise<Outcome> {
  const run = new SeedRun(options);
  return run.go();
}

class SeedRun {
  readonly #o: RunOptions;
  readonly #counts: Record<string, number> = {};
  readonly #steps: Step[] = [];
  #finding: Finding | null = null;
  #lastMaterialMs = 0;
  #lastMaterial: JournalEntry | null = null;

  constructor(options: RunOptions) {
    this.#o = options;
    for (const { name } of FAULTS) this.#counts[`fault ${name}`] = 0;
    for (const { name } of OPERATIONS) this.#counts[`operation ${name}`] = 0;
  }

  async go(): Promise<Outcome> {
    const { seed, checkers = CHECKERS } = this.#o;
    const gates = { MaxUnavailableStatefulSet: seed % BUDGET_EVERY === 0 };
    const full = seed % FULL_EVERY === 0;
    const themes = themesOf(seed);
    const { database, sharded } = themes;
    const world = await World.start(
      {
        seed,
        nodes: WORLD_NODES,
        events: full,
        // A DataPolicy uses managedFields to recognize its own writes.
        managedFields: full || database !== null || sharded,
        gates,
        signsOfLife: SELDOM_SIGNS_OF_LIFE,
        database,
        sharded,
        webhook: seed % WEBHOOK_PERIOD < WEBHOOK_PERIOD / 2,
      },
      (started) => setUpCluster(started, themes),
    );
    const report = (invariant: string, message: string): void => {
      if (this.#finding !== null) return;
      this.#finding = { invariant, message, atMs: world.clock.monotonic() };
      world.journal.add({ kind: 'violation', invariant, detail: message });
    };
    this.#count(world);
    const watch = new CheckerWatch(world, checkers, ({ invariant, message }) => report(invariant, message));
    try {
      await this.#faultPhase(world);
      await this.#converge(world, report);
      if (this.#finding === null) watch.settled();
    } catch (error) {
      report('crash', error instanceof Error ? (error.stack ?? error.message) : String(error));
    }
    return {
      seed,
      digest: world.journal.digest(),
      finding: this.#finding,
      steps: this.#steps,
      counts: this.#counts,
      evaluations: watch.evaluations,
      virtualMs: world.clock.monotonic(),
      journal: world.journal,
    };
  }

  #count(world: World): void {
    world.journal.on((entry) => {
      if (entry.kind === 'mishap')
        this.#counts[`mishap ${entry.what}`] = (this.#counts[`mishap ${entry.what}`] ?? 0) + 1;
      if (entry.kind === 'write' && isMaterial(entry.event)) {
        this.#lastMaterialMs = entry.atMs;
        this.#lastMaterial = entry;
      }
    });
  }

  async #faultPhase(world: World): Promise<void> {
    const { steps, seed } = this.#o;
    const usualCount = world.sharded !== null ? SHARDED_COUNT : world.database !== null ? DATABASE_COUNT : COUNT;
    const { faultMs = world.database === null ? FAULT_MS : DATABASE_FAULT_MS, count = usualCount } = this.#o;
    world.journal.add({ kind: 'phase', what: 'faults' });
    const began = world.clock.monotonic();
    const perform = (step: Step): void => {
      this.#steps.push(step);
      this.#perform(world, step);
    };
    if (steps === undefined) {
      const themes = themesOf(seed);
      if (themes.database !== null) {
        const parameters = drawDatabase(new SeededRandom(seed).fork('database'), themes.database);
        perform({ kind: 'operation', operation: 'create-database', parameters, atMs: 0 });
      }
      if (themes.sharded) {
        const parameters = drawShardedDatabase(new SeededRandom(seed).fork('database'));
        perform({ kind: 'operation', operation: 'create-sharded', parameters, atMs: 0 });
      }
      for (const name of themes.database === null && !themes.sharded ? SET_NAMES.slice(0, FIRST_SETS) : []) {
        const manifest = drawSet(new SeededRandom(seed).fork(`set ${name}`), name);
        perform({ kind: 'operation', operation: 'create-set', parameters: { manifest }, atMs: 0 });
      }
      for (const name of themes.workloads ? FIRST_WORKLOADS : []) {
        const manifest = drawWorkload(new SeededRandom(seed).fork(`workload ${name}`), name);
        perform({ kind: 'operation', operation: 'create-workload', parameters: { manifest }, atMs: 0 });
      }
      if (themes.workloads) {
        const manifest = drawAutoscaler(new SeededRandom(seed).fork('autoscaler'));
        perform({ kind: 'operation', operation: 'autoscale', parameters: { manifest }, atMs: 0 });
      }
      if (themes.selfFencing) {
        world.clock.setTimer(REGISTERED_MS, () => {
          for (const { name } of WORLD_NODES) {
            perform({
              kind: 'operation',
              operation: 'self-fencing',
              parameters: { name, on: true },
              atMs: REGISTERED_MS,
            });
          }
        });
      }
      const random = new SeededRandom(seed).fork('generator');
      const generator = new Generator(random, world, faultMs, count, operationsFor(themes));
      generator.run((step) => perform({ ...step, atMs: Math.round((world.clock.monotonic() - began) * 1000) / 1000 }));
    } else for (const step of steps) world.clock.setTimer(step.atMs, () => perform(step));
    await world.clock.run(world.clock.now() + faultMs, () => this.#finding !== null);
  }

  #perform(world: World, step: Step): void {
    const name = step.kind === 'fault' ? step.fault : step.operation;
    this.#counts[`${step.kind} ${name}`] = (this.#counts[`${step.kind} ${name}`] ?? 0) + 1;
    world.journal.add({ kind: step.kind, what: name, detail: JSON.stringify(step.parameters) });
    if (step.kind === 'fault') FAULTS.find((fault) => fault.name === name)?.inject(world, step.parameters);
    // API errors are expected and ignored.
    else
      OPERATIONS.find((operation) => operation.name === name)
        ?.perform(world, step.parameters)
        .catch(() => undefined);
  }

  /** Ends all faults. The cluster must reach a steady state, and restarted controllers must then find nothing to do. */
  async #converge(world: World, report: (invariant: string, message: string) => void): Promise<void> {
    if (this.#finding !== null) return;
    world.heal();
    void repair(world);
    if (world.sharded !== null) void repairSharded(world);
    else if (world.database === null) runScene(world, this.#o.seed).catch(() => undefined);
    else void repairDatabase(world);
    world.journal.add({ kind: 'phase', what: 'healed' });
    const healedMs = world.clock.monotonic();
    this.#lastMaterialMs = healedMs;
    const ended = healedMs + SETTLE_MS;
    const isSettled = (): boolean => world.clock.monotonic() - this.#lastMaterialMs >= REST_MS;
    while (!isSettled() && world.clock.monotonic() < ended && this.#finding === null) {
      const leftMs = this.#lastMaterialMs + REST_MS - world.clock.monotonic();
      await world.clock.run(world.clock.now() + Math.max(1, leftMs), () => this.#finding !== null);
    }
    if (this.#finding !== null) return;
    if (!isSettled()) {
      report(
        'L1',
        `still writing ${SETTLE_MS / MINUTE_MS} virtual minutes after the last fault: ${this.#lastMaterial === null ? '' : line(this.#lastMaterial)}`,
      );
      return;
    }
    world.journal.add({ kind: 'phase', what: 'settled' });
    for (const manager of world.managers) manager.kill();
    world.policies?.kill();
    const idleMs = Math.max(IDLE_CHECK_MS, healedMs + MIN_RECOVERY_MS - world.clock.monotonic());
    await world.clock.run(world.clock.now() + idleMs, () => this.#finding !== null);
  }
}
