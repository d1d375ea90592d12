import { completeRollingUpdate, withoutUpdated } from '../../controllers/statefulset/status.ts';
import type { StatefulSetStatus } from '../../controllers/statefulset/types.ts';
import { execute } from './effects.ts';
import { claimStep, podStep } from './environment.ts';
import { checkWorld, type Findings, type Tally } from './explore.ts';
import { isSettled, trapOf } from './invariants/idle.ts';
import { GENERATION, revisionNameOf, setObject } from './objects.ts';
import type { Decisions, Pass } from './pass.ts';
import { isInRange, viewOf } from './view.ts';
import { describeWorld, isReady, type Revision, type Setting, type Slot, type World } from './world.ts';

/** A node of the state graph. Its `world` is one state of a StatefulSet, its pods and its PVCs. */
interface Node {
  readonly world: World;
  /**
   * The index of the node that follows after every component has had a turn: a complete controller pass (reconcile),
   * then one step of every kubelet and of the garbage collector.
   */
  readonly fair: number;
}

interface WalkOptions {
  readonly setting: Setting;
  readonly initial: readonly World[];
  readonly decisions: Decisions;
  readonly tallies: Tally[];
  readonly findings: Findings;
  /** An extra check of every reachable state. It returns a description of the violation, or null. */
  readonly always: ((world: World) => string | null) | undefined;
  /** Pods at these revisions never become ready, which models a bad template. */
  readonly neverReady: readonly Revision[];
  /** If true, the StatefulSet may become idle without reaching its desired state. */
  readonly mayBeStuck: boolean;
}

interface WalkResult {
  readonly states: number;
  /** Number of states that need manual intervention. */
  readonly trapped: number;
}

/**
 * Visits every world that is reachable from the initial ones. A transition is a controller pass, a kubelet step or a
 * garbage collector step. A pass can be interrupted after any write.
 *
 * Then checks convergence from each world, by letting all components take turns. The set must make progress and
 * eventually stop writing (L1 and L6 in invariants/idle.ts). It must then match its spec, unless upstream's controller
 * would be stuck there too.
 */
export function walk(options: WalkOptions): WalkResult {
  const graph = new Graph(options);
  for (const world of options.initial) graph.enter(world);
  graph.expand();
  graph.checkConvergence();
  return { states: graph.size, trapped: graph.trapped };
}

/** Upper bound on the number of distinct slot IDs. A world's key uses its slot IDs as digits in this base. */
const BASE = 4096;

class Graph {
  readonly #o: WalkOptions;
  readonly #index = new Map<number, number>();
  readonly #worlds: World[] = [];
  readonly #nodes: Node[] = [];
  trapped = 0;

  constructor(options: WalkOptions) {
    this.#o = options;
  }

  get size(): number {
    return this.#nodes.length;
  }

  /** Returns the world's index. A new world is queued for expansion. */
  enter(world: World): number {
    let key = world.statusCurrentReplicas * 2 + (world.current === 'B' ? 1 : 0);
    for (const { id } of world.slots) key = key * BASE + id;
    let at = this.#index.get(key);
    if (at === undefined) {
      at = this.#worlds.length;
      this.#worlds.push(world);
      this.#index.set(key, at);
    }
    return at;
  }

  expand(): void {
    const { decisions, tallies, findings, always } = this.#o;
    for (let at = 0; at < this.#worlds.length && !findings.ended; at++) {
      const world = this.#worlds[at]!;
      const pass = checkWorld(world, decisions, tallies, findings.report);
      const broken = always?.(world) ?? null;
      if (broken !== null) findings.report({ invariant: 'always', text: broken, world: describeWorld(world) });
      const after = afterPass(world, pass);
      this.enter(after);
      for (let limit = 1; limit < pass.steps.length; limit++) {
        this.enter({ ...world, slots: execute(world, pass, { limit }).slots });
      }
      for (let ordinal = 0; ordinal < world.slots.length; ordinal++) {
        const found = world.slots[ordinal]!;
        for (const next of [this.#podStep(world, found), claimStep(found)]) {
          if (next !== null) this.enter({ ...world, slots: world.slots.with(ordinal, next) });
        }
      }
      this.#nodes.push({ world, fair: this.enter(this.#afterEnvironment(after)) });
    }
  }

  #podStep({ setting }: World, found: Slot): Slot | null {
    const next = podStep(setting, found);
    const bad = next?.pod != null && this.#o.neverReady.includes(next.pod.revision) && isReady(next.pod);
    return bad ? null : next;
  }

  #afterEnvironment(world: World): World {
    const slots: Slot[] = world.slots.map((found) => {
      const moved = this.#podStep(world, found) ?? found;
      return claimStep(moved) ?? moved;
    });
    return { ...world, slots };
  }

  /**
   * Checks that, if all components keep taking turns, every world leads to a settled state that causes no further
   * writes.
   */
  checkConvergence(): void {
    const { findings } = this.#o;
    const good = new Uint8Array(this.#nodes.length);
    for (let from = 0; from < this.#nodes.length && !findings.ended; from++) {
      const path: number[] = [];
      const onPath = new Set<number>();
      let at = from;
      while (good[at] === 0 && !onPath.has(at)) {
        onPath.add(at);
        path.push(at);
        at = this.#nodes[at]!.fair;
      }
      if (onPath.has(at)) {
        const text = this.#nodes[at]!.fair === at ? this.#whyNotFinal(at) : 'goes round for ever';
        if (text !== null)
          findings.report({ invariant: 'convergence', text, world: describeWorld(this.#nodes[at]!.world) });
      }
      for (const step of path) good[step] = 1;
    }
  }

  /**
   * For a node whose world no longer changes, returns why that world is not a valid final state, or null if it is
   * valid.
   */
  #whyNotFinal(at: number): string | null {
    const { world } = this.#nodes[at]!;
    const { setting, slots } = world;
    const pass = checkWorld(world, this.#o.decisions, this.#o.tallies, () => {});
    // Ignore `ensure-claims` steps. Every pass has one for each Pending pod, but the step writes nothing if the PVCs
    // exist.
    const writes = pass.steps.filter((step) => step.kind !== 'ensure-claims');
    if (writes.length > 0) return `writes for ever: ${writes.map((step) => step.kind)}`;
    const view = viewOf(world, pass);
    const settled = isSettled(view);
    if (!settled && trapOf(view) !== null) this.trapped++;
    else if (!settled && !this.#o.mayBeStuck) return 'comes to rest too early';
    if (!settled) return null;
    const rolled = setting.strategy === 'RollingUpdate' && (setting.partition ?? 0) === 0;
    if (rolled && world.current !== 'B') return 'never completes';
    if (!setting.claims || setting.whenScaled === 'Retain') return null;
    const left = slots.findIndex(({ claim }, ordinal) => !isInRange(setting, ordinal) && claim?.refs.includes('pod'));
    return left < 0 ? null : `the claim of removed pod ${left} stays`;
  }
}

function statusAfter(world: World, pass: Pass, updated: number): StatefulSetStatus {
  const set = setObject(world.setting, world.current, world.statusCurrentReplicas);
  return { ...completeRollingUpdate(set, withoutUpdated(pass.counted, updated)), observedGeneration: GENERATION };
}

/** The world after a complete pass and its status write. */
function afterPass(world: World, pass: Pass): World {
  let updated = 0;
  const { slots } = execute(world, pass, {
    after(step) {
      if (step.why === 'update') updated++;
    },
  });
  const status = statusAfter(world, pass, updated);
  // The API server rejects a status with a negative counter, so the next pass reads the previous status.
  if (status.currentReplicas < 0) return { ...world, slots };
  const current: Revision = status.currentRevision === revisionNameOf('B') ? 'B' : world.current;
  const statusCurrentReplicas = world.setting.partition === null ? status.currentReplicas : 0;
  return { ...world, slots, current, statusCurrentReplicas };
}
