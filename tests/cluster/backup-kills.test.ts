import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { cluster, deleteNamespace, kubeIn, newNamespace, perdureOk, state } from '../rig/bed/bed.ts';
import { inventory, namesOf, strayFiles } from '../rig/bed/leftovers.ts';
import { type Engine, POSTGRESQL, REDIS, shell, snapshotOf, startStandalone } from '../rig/bed/standalone.ts';
import { randomFor, runTrials } from '../rig/bed/trials.ts';
import { startCli } from '../rig/cli.ts';
import { eventually } from '../rig/waiting.ts';

const COMMANDS = ['backup', 'restore', 'restore --test'] as const;
const SIGNALS = ['SIGKILL', 'SIGTERM', 'SIGINT'] as const;
/** For what ends by itself once the command has exited: a terminating pod, a process whose stream was closed. */
const SETTLE_MS = 120_000;

type Command = (typeof COMMANDS)[number];

/** A database with its store. Trials on different sources run side by side; the unique name tells their objects apart. */
class Source {
  readonly engine: Engine;
  readonly name: string;
  readonly store = mkdtempSync(join(state, 'store-'));
  readonly #namespaces = new Set<string>();
  #digest: string;
  #snapshot: string[];
  #ownObjects: string[];
  #targets = 0;
  target = '';

  constructor(engine: Engine, worker: number) {
    this.engine = engine;
    this.name = `kills-${engine.name}${worker}`;
  }

  async start() {
    const kube = await newNamespace(this.name);
    this.#digest = await startStandalone(kube, this.name, this.engine, 2);
    this.#snapshot = await snapshotOf(kube, `${this.name}-0`, this.engine);
    this.#ownObjects = namesOf((await inventory()).filter(({ namespace }) => namespace === this.name));
    await perdureOk(...this.args('backup'));
  }

  async remove() {
    await deleteNamespace(this.name);
    rmSync(this.store, { recursive: true });
  }

  args(command: Command) {
    if (command === 'backup') return ['backup', `sts/${this.name}`, this.store, '-n', this.name, '--keep', '2'];
    return ['restore', join(this.store, this.name), ...(command === 'restore' ? ['-n', this.target] : ['--test'])];
  }

  /** Runs `action` with a new target namespace for restores, and deletes that afterwards. */
  async withTarget<T>(action: () => Promise<T>) {
    this.target = `${this.name}-copy${this.#targets++}`;
    try {
      return await action();
    } finally {
      await cluster.ok(['delete', 'namespace', this.target, '--ignore-not-found', '--wait=false']);
    }
  }

  /** After a failed trial, so that its leftovers do not fail the next one. */
  async deleteLeftovers() {
    await this.#created();
    for (const namespace of this.#namespaces) if (namespace !== this.name) await deleteNamespace(namespace);
  }

  /** Objects that commands on this source created. Earlier target namespaces are this test's to delete. */
  async #created() {
    const all = (await inventory()).filter(
      ({ namespace }) => namespace === this.target || !namespace.includes('-copy'),
    );
    for (const { namespace, json } of all) if (json.includes(this.name)) this.#namespaces.add(namespace);
    return all.filter(
      (found) => this.#namespaces.has(found.namespace) && !this.#ownObjects.includes(namesOf([found])[0]),
    );
  }

  /** Nothing needs another command to be removed, and Kubernetes does remove it. The source is as it was. */
  async expectClean({ isRestored }: { isRestored: boolean }) {
    const { name, target } = this;
    const restored = [
      `statefulsets/${name}`,
      `pods/${name}-0`,
      `persistentvolumeclaims/data-${name}-0`,
      `services/${name}`,
      // It keeps the copy from its source, for as long as the copy exists.
      `networkpolicies/perdure-copy-${name}`,
    ];
    const isExpected = (found) =>
      found.name === `namespaces/${target}` ||
      (isRestored &&
        found.namespace === target &&
        (restored.includes(found.name) ||
          (found.json.includes(`"name":"data-${name}-0"`) && found.name.startsWith('persistentvolumes/'))));
    const left = async () => (await this.#created()).filter((found) => !isExpected(found));
    expectNone('left in the store', strayFiles(this.store));
    expectNone('left in the cluster', namesOf((await left()).filter(({ isGoing }) => !isGoing)));
    await eventually(async () => expectNone('still in the cluster', namesOf(await left())), SETTLE_MS);
    await this.expectUntouched();
    if (isRestored) expect(await shell(kubeIn(target), `${name}-0`, this.engine.digest)).toBe(this.#digest);
  }

  expectUntouched = () =>
    eventually(async () => {
      const now = await snapshotOf(kubeIn(this.name), `${this.name}-0`, this.engine);
      const added = now.filter((line) => !this.#snapshot.includes(line)).map((line) => `+ ${line}`);
      const gone = this.#snapshot.filter((line) => !now.includes(line)).map((line) => `- ${line}`);
      expectNone('changed in the source', [...added, ...gone]);
    }, SETTLE_MS);
}

function expectNone(what: string, found: readonly string[]) {
  if (found.length > 0) throw new Error(`${what}: ${found.join(', ')}`);
}

/** How long each command took when it last ran to its end. The moments of the kills are fractions of that. */
type Durations = Partial<Record<Command, number>>;

async function runToEnd(source: Source, command: Command, durations: Durations) {
  const { code, output, ms } = await startCli(source.args(command)).done;
  expect(code, output).toBe(0);
  durations[command] = ms;
  await source.expectClean({ isRestored: command === 'restore' });
}

/** Returns null if the command finished before the signal took effect. */
async function killAndRepeat(source: Source, command: Command, signal: string, fraction: number, durations: Durations) {
  const isRestored = command === 'restore';
  const afterMs = fraction * durations[command];
  const { child, done } = startCli(source.args(command));
  const timer = setTimeout(() => child.kill(signal), afterMs);
  const first = await done;
  clearTimeout(timer);
  try {
    // A signal can also end the process between its result and its exit.
    const hasReportedSuccess = first.signal !== null && first.output.includes('(RTO)');
    if (first.code === 0 || hasReportedSuccess) {
      durations[command] = first.ms;
      await source.expectClean({ isRestored });
      return null;
    }
    expect(child.killed, 'the command failed before the signal').toBe(true);
    // Once the StatefulSet exists, clients may have written to it: restore keeps it and says so (docs/restore.md).
    const keptSet = isRestored && first.output.includes('since clients may have written to it');
    if (keptSet) await kubeIn(source.target).ok(['get', 'sts', source.name]);
    if (signal === 'SIGKILL' || keptSet) await source.expectUntouched();
    else await source.expectClean({ isRestored: false });

    const second = await startCli(source.args(command)).done;
    // Killed between its last step and its exit: restore never overwrites, and the data must be there.
    const wasComplete = isRestored && signal === 'SIGKILL' && /already/.test(second.output) && second.code !== 0;
    if (second.code !== 0 && !wasComplete) throw new Error(`the second run failed: ${second.output}`);
    if (signal !== 'SIGKILL' && !keptSet) durations[command] = second.ms;
    await source.expectClean({ isRestored });
    return `${command}, ${signal}${wasComplete ? ', already complete' : ''}${keptSet ? ', kept the StatefulSet' : ''}`;
  } catch (error) {
    await source.deleteLeftovers();
    throw new Error(
      `${command}, ${signal} after ${Math.round(afterMs)} ms: ${error.message}\nfirst run: ${first.output}`,
    );
  }
}

let before: string[];
const clusterWide = async () =>
  namesOf(await inventory()).filter((name) => /: (namespaces|persistentvolumes)\//.test(name));
beforeAll(async () => {
  before = await clusterWide();
});
// Also finds a namespace that was left without anything that names its source.
afterAll(() =>
  eventually(
    async () =>
      expectNone(
        'left',
        (await clusterWide()).filter((name) => !before.includes(name)),
      ),
    SETTLE_MS,
  ),
);

it.concurrent.for([POSTGRESQL, REDIS])(
  'a killed backup or restore of $name harms nothing, leaves nothing, and can be run again',
  { timeout: 3_600_000 },
  async (engine, { onTestFinished }) => {
    const sources = COMMANDS.map((_, worker) => new Source(engine, worker));
    onTestFinished(() => Promise.all(sources.map((source) => source.remove())));
    await Promise.all(sources.map((source) => source.start()));
    const durations: Durations = {};
    await Promise.all(
      COMMANDS.map((command, index) => sources[index].withTarget(() => runToEnd(sources[index], command, durations))),
    );

    const { failures } = await runTrials(`kills of ${engine.name}`, sources, async (source, index) => {
      const command = COMMANDS[index % 3];
      const signal = SIGNALS[Math.floor(index / 3) % 3];
      const random = randomFor('kill', engine.name, index);
      // A signal that comes too late is not a kill, so the trial is repeated.
      for (;;) {
        const outcome = await source.withTarget(() => killAndRepeat(source, command, signal, random(), durations));
        if (outcome !== null) return outcome;
      }
    });
    expect(failures).toEqual([]);
  },
);
