import { isCrashing } from '../../operations/base/facts/member-state.ts';
import { StatusError } from '../../schema/status.ts';
import { present } from '../operations/lookup.ts';
import { isMaterial } from '../run/quiet.ts';
import { World } from '../world/world.ts';
import { type DataOptions, DataSimulation, simulatesData } from './data/simulation.ts';
import { withDoubts } from './doubts.ts';
import { MemberLines } from './members.ts';
import { PodBehavior, type PodBehaviorOptions, readyMs } from './pod-behavior.ts';
import { quorumsOf, type Wanted } from './quorum.ts';
import { isWrong, type Report, type StepReport } from './report.ts';
import { describeStep, type ScenarioStep } from './scenario.ts';
import { POLICIES, setKey, setsOf, stuckIn } from './sets.ts';
import { DONE, type Done, perform } from './steps.ts';
import { WhatIfError } from './what-if-error.ts';

export interface WhatIfOptions extends PodBehaviorOptions, DataOptions {
  readonly seed: number;
  /** Maximum virtual time for a step that does not settle. */
  readonly limitMs: number;
}

export const DEFAULTS = { startDelayMs: 2_000, readyAfterMs: 5_000, limitMs: 900_000, seed: 1 } as const;

const NOT_READY = 'node.kubernetes.io/not-ready';
const BOOT_MS = 60_000;
/** A simulation imported from a live cluster counts as settled after this long without changes. */
const SETTLED_MS = 5_000;
const MOST_SETTLED_MS = 15_000;
/** How long an imported cluster is shown before the first step. */
const FOUND_MS = 10_000;
/**
 * The cluster counts as settled once nothing has changed for this long. Extra time is added for waits that cause no API
 * writes, such as a slow pod startup.
 */
const REST_MS = 120_000;
/**
 * Replaces REST_MS after a node failure, when a long time passes without API writes. Detecting the failure takes 50 s,
 * and the pods are evicted 300 s later.
 */
const AWAY_REST_MS = 400_000;
const TAKES_AWAY: ReadonlySet<string> = new Set([
  'lose-node',
  'lose-zone',
  'partition',
  'restore-node',
  'restore-zone',
]);
/** Exit codes that do not count as crashes: success, SIGKILL, SIGTERM and power loss. */
const NON_CRASH_EXIT_CODES: ReadonlySet<number> = new Set([0, 137, 143, 255]);

/** Runs a scenario in virtual time and reports the result. Throws WhatIfError for problems that the user must fix. */
export async function whatIf(options: WhatIfOptions): Promise<Report> {
  const { stage, seed } = options;
  const podBehavior = new PodBehavior(options);
  const data = simulatesData(options) ? new DataSimulation(options) : undefined;
  const world = await World.start(
    {
      seed,
      nodes: stage.nodes,
      controllerManagers: 1,
      events: true,
      everyKind: true,
      podOverrides: podBehavior,
      ...(data && { members: data.databaseOf }),
      provisionerAliases: stage.provisionerAliases,
      ...(stage.startMs === undefined ? {} : { startMs: stage.startMs }),
    },
    (unstarted) => (data ?? stage).prepare(unstarted, podBehavior),
  );
  try {
    return await new WhatIf(options, world, podBehavior, data).go();
  } finally {
    world.stop();
  }
}

/** Reports an API rejection as a user error. */
function refused(title: string, error: unknown): never {
  if (error instanceof StatusError) throw new WhatIfError(`${title}: rejected by the API server: ${error.message}`);
  throw error;
}

class WhatIf {
  readonly #o: WhatIfOptions;
  readonly #world: World;
  readonly #podBehavior: PodBehavior;
  readonly #data: DataSimulation | undefined;
  readonly #lines = new MemberLines();
  readonly #wanted = new Map<string, Wanted[]>();
  readonly #crashes = new Map<string, number>();
  readonly #steps: StepReport[] = [];
  #originMs = 0;
  #changedMs = 0;

  constructor(options: WhatIfOptions, world: World, podBehavior: PodBehavior, data: DataSimulation | undefined) {
    this.#data = data;
    this.#o = options;
    this.#world = world;
    this.#podBehavior = podBehavior;
  }

  async go(): Promise<Report> {
    const { scenario, seed, stage } = this.#o;
    const world = this.#world;
    await this.#begin();
    // `followers-need-leader` defines how pods behave. If the scenario begins with such steps, run them as part of the
    // start step, so that they apply before any pod starts.
    const steps = [...scenario.steps];
    const early: ScenarioStep[] = [];
    while (stage.bringUp !== null && steps[0]?.do === 'followers-need-leader') early.push(steps.shift()!);
    if (stage.bringUp === null) await this.#runStep('as found', REST_MS, async () => DONE, FOUND_MS);
    else await this.#bringUp(stage.bringUp, early);
    for (const step of steps) await this.#step(step);
    const members = this.#lines.lines(this.#originMs, world.clock.monotonic());
    const quorums = quorumsOf(members, this.#wanted);
    const stuck = this.#steps.some(({ failed }) => failed) || isWrong(this.#steps.at(-1)!);
    const data = this.#data?.report(this.#originMs);
    const verdictWithoutLoss = stuck
      ? 'stuck'
      : data?.some(({ lossUnknown }) => lossUnknown)
        ? 'loss unknown'
        : 'as wanted';
    const judged = withDoubts(this.#steps, members, stage.data.live?.troubles);
    const verdict = judged.some(({ unknown }) => unknown) ? 'unknown' : verdictWithoutLoss;
    return {
      scenario: scenario.name,
      seed,
      nodes: [...world.machines.values()].map(({ name, zone }) => ({ name, zone })),
      notes: [...stage.notes, ...(this.#data?.notes() ?? [])],
      steps: judged,
      members,
      quorumLosses: quorums.losses,
      neverQuorate: quorums.never,
      ...(data && { data }),
      outcome: data?.some(({ lostWrites }) => lostWrites > 0) ? 'writes lost' : verdict,
    };
  }

  /**
   * Waits for the nodes to be usable and for existing objects to settle. Then sets the time origin, from which all
   * times in the report are measured.
   */
  async #begin(): Promise<void> {
    const { clock, history, journal } = this.#world;
    journal.on((entry) => {
      if (entry.kind === 'exited' && !NON_CRASH_EXIT_CODES.has(entry.exitCode)) {
        const pod = `${entry.container.namespace}/${entry.container.pod}`;
        this.#crashes.set(pod, (this.#crashes.get(pod) ?? 0) + 1);
      }
      if (entry.kind !== 'write') return;
      // A DataPolicy in phase Held keeps writing a growing lag to its status. If those writes counted as changes, the
      // cluster might never settle, so policy writes are ignored. Significant ones are noticed through `onEvent` below.
      if (isMaterial(entry.event) && !entry.event.key.startsWith(POLICIES)) this.#changedMs = entry.atMs;
      const { key, type, entry: stored } = entry.event;
      const { namespace = '', name = '' } = stored.value.metadata;
      if (key.startsWith('core/pods/'))
        this.#podBehavior.seen(namespace, name, type === 'delete' ? null : stored.value);
    });
    const usable = (): boolean =>
      [...this.#world.machines.values()].every(({ name, on }) => {
        const taints: readonly { key: string }[] | undefined = history.now(`core/nodes/${name}`)?.spec?.taints;
        return !on || (history.now(`core/nodes/${name}`) !== null && !taints?.some(({ key }) => key === NOT_READY));
      }) && history.now('core/serviceaccounts/default/default') !== null;
    await clock.run(clock.now() + BOOT_MS, usable);
    // An imported cluster is normally left to settle before the report starts. Skip that if databases are simulated: a
    // DataPolicy immediately resumes any operation in progress, and the report would miss those events.
    if (this.#o.stage.bringUp === null && this.#data === undefined)
      await this.#untilSettled(SETTLED_MS, MOST_SETTLED_MS);
    this.#originMs = clock.monotonic();
    this.#follow();
    if (this.#data === undefined) return;
    // Discard events from before the time origin.
    this.#data.takeEvents(this.#originMs);
    this.#data.onEvent = () => {
      this.#changedMs = clock.monotonic();
    };
  }

  #follow(): void {
    const { journal, machines } = this.#world;
    for (const pod of present(this.#world, 'core/pods')) this.#lines.pod(pod, false, this.#originMs);
    for (const { name, on } of machines.values()) if (!on) this.#lines.machine(name, true, this.#originMs);
    for (const set of setsOf(this.#world)) this.#want(setKey(set), set.spec?.replicas ?? 1, this.#originMs);
    journal.on((entry) => {
      this.#lines.on(entry);
      if (entry.kind !== 'write' || !entry.event.key.startsWith('apps/statefulsets/')) return;
      const set = entry.event.entry.value;
      const gone = entry.event.type === 'delete' || set.metadata.deletionTimestamp !== undefined;
      this.#want(setKey(set), gone ? 0 : (set.spec?.replicas ?? 1), entry.atMs);
    });
  }

  #want(set: string, replicas: number, atMs: number): void {
    const changes = this.#wanted.get(set) ?? [];
    this.#wanted.set(set, changes);
    if (changes.at(-1)?.replicas !== replicas) changes.push({ fromMs: Math.round(atMs - this.#originMs), replicas });
  }

  async #bringUp(bringUp: (world: World) => Promise<void>, early: readonly ScenarioStep[]): Promise<void> {
    await this.#runStep(['start', ...early.map(describeStep)].join(', '), REST_MS, async (stopped) => {
      await bringUp(this.#world);
      for (const step of early) await this.#perform(step, stopped);
      return DONE;
    });
    if (this.#data !== undefined) await this.#world.clock.settle(this.#data.release());
  }

  #perform(step: ScenarioStep, stopped: () => boolean): Promise<Done> {
    const data = this.#data;
    const done = perform(
      { world: this.#world, podBehavior: this.#podBehavior, lines: this.#lines, data, stopped },
      step,
    );
    // The step may have cut or restored a node's network link. That creates no journal entry, so the simulated
    // databases must be refreshed explicitly.
    for (const set of data?.sets.values() ?? []) set.refresh();
    return done;
  }

  async #step(step: ScenarioStep): Promise<void> {
    const restMs = TAKES_AWAY.has(step.do) ? AWAY_REST_MS : REST_MS;
    const exactMs = step.do === 'wait' ? step.forMs : null;
    await this.#runStep(describeStep(step), restMs, (stopped) => this.#perform(step, stopped), exactMs);
  }

  /**
   * Calls `act` and advances virtual time. If `exactMs` is given, time advances by that amount. Otherwise it advances
   * until the cluster settles or the step times out.
   */
  async #runStep(
    title: string,
    restMs: number,
    act: (stopped: () => boolean) => Promise<Done>,
    exactMs: number | null = null,
  ): Promise<void> {
    const { clock } = this.#world;
    const fromMs = clock.monotonic();
    this.#changedMs = fromMs;
    this.#crashes.clear();
    let [over, settled] = [false, false];
    const acting = act(() => over).finally(() => {
      settled = true;
    });
    // Avoids an unhandled rejection. The promise is awaited below, after time has advanced.
    acting.catch(() => undefined);
    const failed = acting.then(
      () => false,
      () => true,
    );
    let ended: StepReport['ended'] = 'waited';
    if (exactMs !== null) await clock.run(clock.now() + exactMs, () => false);
    else ended = await this.#untilSettled(restMs, this.#o.limitMs);
    over = true;
    if (!settled) await clock.settle(failed);
    const done = await acting.catch((error: unknown) => refused(title, error));
    const since = (atMs: number): number => Math.round(atMs - this.#originMs);
    this.#steps.push({
      step: title,
      fromMs: since(fromMs),
      toMs: since(clock.monotonic()),
      changedMs: since(this.#changedMs),
      ended,
      failed: done.failed,
      notes: [...done.notes, ...this.#crashNotes()],
      stuck: stuckIn(this.#world, done.budgets),
      ...(this.#data && { events: this.#data.takeEvents(this.#originMs), unwritable: this.#data.unwritable() }),
    });
  }

  #crashNotes(): string[] {
    if (this.#crashes.size === 0) return [];
    const texts = [...this.#crashes].sort().map(([pod, count]) => `${pod} ${count === 1 ? 'once' : `${count} times`}`);
    return [`crashed: ${texts.join(', ')}`];
  }

  /**
   * Advances time until the cluster settles or `limitMs` has passed. The cluster has settled when API writes have
   * stopped and no pod is crash-looping. A crash loop needs its own check, because it causes so few writes that the
   * cluster can look idle.
   */
  async #untilSettled(leastMs: number, limitMs: number): Promise<'at rest' | 'limit'> {
    const { clock, history } = this.#world;
    const restMs = leastMs + this.#slownessMs();
    const endMs = clock.monotonic() + limitMs;
    const isSettled = (): boolean =>
      clock.monotonic() - this.#changedMs >= restMs && ![...history.all('core/pods').values()].some(isCrashing);
    await clock.run(clock.now() + limitMs, () => clock.monotonic() >= endMs || isSettled());
    return isSettled() ? 'at rest' : 'limit';
  }

  /** The longest time that can pass without an API write while pods start and become available. */
  #slownessMs(): number {
    const { startDelayMs, readyAfterMs } = this.#o;
    const ofSets = setsOf(this.#world).map(({ spec }) => {
      const readyAfter = readyMs({ metadata: {}, spec: spec?.template?.spec }) ?? 0;
      return readyAfter + Number(spec?.minReadySeconds ?? 0) * 1000;
    });
    return startDelayMs + readyAfterMs + Math.max(0, ...ofSets) + (this.#data?.slownessMs() ?? 0);
  }
}
