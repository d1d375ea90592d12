// Runs a sequence of migrations, and of the commands and actions around them.
import * as perdure from '../../../src/operations/index.ts';
import { changing, restoring } from '../commands.ts';
import { NAMESPACE as namespace } from '../database.ts';
import { runAsJob } from '../job.ts';
import { Process } from '../process.ts';
import { CAUSES, Sequence, SILENCE_MS, troubleOf } from '../run.ts';
import { Scene } from '../scene.ts';
import { explainAll } from '../why.ts';
import { chartOf, EXTERNAL, render } from './charts.ts';
import { MigrationScene } from './scene.ts';

const SETTLE_MS = 45_000;
const RECOVERY_RUNS = 5;

class Migration extends Sequence {
  /** Each command of the user, with the start of its command line. */
  #issued = [];
  #reported = new Set();

  act(step) {
    for (const process of this.scene.running)
      process.isOvertaken ||= process.currentStep === 'check' || process.currentStep === undefined;
    return this.scene.act(step);
  }

  /** Returns the start of the command line, the call, and what must serve once it has succeeded. */
  #plan({ command, pick, isRerun }) {
    const { scene, database } = this;
    const { home, kept, setup } = scene;
    // The model has no Deployment that is loaded in its own pod, as one is whose claim is gone.
    if (command === 'restore' && setup.fromDeployment && scene.hasDeletedData) return [];
    if (command === 'restore') return ['restore', restoring(scene, 'db', { safetyCopy: pick % 2 === 0 })];
    if (command === 'migrate') {
      if (!isRerun && scene.lock === undefined && home && scene.after(home))
        scene.route = { from: home, to: scene.after(home) };
      const { from, to } = scene.route;
      const { name, kind } = scene.names(from);
      const target = to === EXTERNAL ? { to: `svc/${to}` } : { manifests: render(to, setup) };
      return [
        `migrate ${kind === 'Deployment' ? 'deploy' : 'sts'}/${name} `,
        changing(perdure.migrate, { name, kind, store: false, ...target }),
        { wanted: to, writes: [] },
      ];
    }
    if (command === 'move') {
      const { name, kind } = scene.names(home ?? EXTERNAL);
      if (name === EXTERNAL || kind === 'Deployment') return [];
      const storageClass = scene.storageClassOf(home) === 'fast' ? 'cheap' : 'fast';
      return [`move sts/${name} `, changing(perdure.move, { name, storageClass })];
    }
    const dataOf = ({ bindings, workload }) =>
      bindings.map(({ volume }) => database.volumes.get(volume?.name)?.directories[chartOf(workload)]).find(Boolean);
    const sets = command === 'use' ? kept.filter((each) => dataOf(each) && !dataOf(each).stray) : kept;
    const set = sets[pick % sets.length];
    if (set === undefined) return [];
    const line = `volumes ${command} ${set.name} `;
    if (command === 'release') return [line, changing(perdure.releaseVolumes, { name: set.name, store: scene.store })];
    return [
      line,
      changing(perdure.useVolumes, { name: set.name }),
      { wanted: chartOf(set.workload), writes: [...dataOf(set).rows] },
    ];
  }

  callOf(step) {
    const [line, call, goal] = this.#plan(step);
    if (call === undefined) return null;
    this.#issued.push({
      line: `perdure ${line}`,
      step: { command: step.command },
      call: Object.assign(call, { goal, line }),
    });
    return call;
  }

  #judgeSuccess(command, goal, warnings = []) {
    const { scene, database, oracle } = this;
    const { serving } = database;
    // As in the main search, a replica that does not serve yet may be left to itself, with a warning.
    const down = scene.whyNotWhole(
      (replica) => warnings.some((each) => each.includes(replica)),
      (server) => command === 'use' && scene.isUnrelated(server),
    );
    oracle.succeeded(command, { cause: command, before: {}, after: { down } });
    if (goal && serving) oracle.arrived(command, goal, { chart: serving.chart, rows: serving.data.rows });
  }

  #judgeStrays(command, result) {
    const printed = JSON.stringify([this.output, result]);
    const { database, scene, oracle } = this;
    for (const volume of database.volumes.values()) {
      const hasWrites = Object.values(volume.directories).some(
        ({ stray, rows }) => stray?.isDuringSwap && rows.length > 0,
      );
      if (!hasWrites || volume === database.serving?.volume || this.#reported.has(volume)) continue;
      this.#reported.add(volume);
      const set = scene.kept.find(({ bindings }) => bindings.some((each) => each.volume?.name === volume.key));
      const claim = database.all('core/persistentvolumeclaims').find(({ spec }) => spec.volumeName === volume.key);
      const name = set?.name ?? claim?.metadata.name ?? volume.key;
      oracle.strayKept(command, name, { isNamed: printed.includes(name) });
    }
  }

  async execute(step, call, options = {}) {
    const { scene, oracle } = this;
    const { command, fault } = step;
    scene.trace?.(`${command} (${step.pick}) ${JSON.stringify(options)}`);
    oracle.circumstances = { command, troubles: [...scene.surroundings.troubles, troubleOf(step)].filter(Boolean) };
    const isCalm =
      oracle.circumstances.troubles.length === 0 && !scene.lock && !scene.isMisapplied && scene.whyNotWhole() === null;
    const beside = [];
    const process = new Process(scene, step, this.injector(fault, step, call, beside));
    process.acceptsRisks = Object.keys(options).length > 0;
    // The user has agreed to keep clients away from an external server that cannot be closed.
    if (options.accept?.includes('later-writes') && scene.isSwapping)
      for (const { directories } of this.database.volumes.values())
        if (directories[EXTERNAL]?.rows.length > 0) directories[EXTERNAL].isClosed = true;
    process.line = call.line;
    scene.running.add(process);
    const { status, result } = await this.watched(process, call(options), false);
    scene.running.delete(process);
    scene.trace?.(`=> ${status} after ${process.writes} writes`);
    this.output.push(...process.output);
    this.asksForOlderData ||= command in CAUSES && status !== 'refused';
    // Without the record of a migration, `use` knows nothing of another chart that the user has applied.
    const isUnrelated = command === 'use' && scene.isMisapplied && !scene.kept.some(({ migration }) => migration);
    const isOvertaken = isUnrelated || process.isOvertaken || fault?.kind === 'pause' || scene.hasDeletedData;
    if (status === 'completed' && !process.isLockedOut && !isOvertaken && (call.goal || isCalm))
      this.#judgeSuccess(command, call.goal, result.warnings);
    if (status === 'completed' && call.goal && !isOvertaken && process.writes > 2) this.#judgeStrays(command, result);
    if (isCalm && status !== 'completed' && scene.running.size === 0) {
      await scene.until(() => scene.whyNotWhole() === null, SETTLE_MS);
      oracle.failedByItself(command, { down: scene.whyNotWhole() });
    }
    await Promise.all(beside);
    return { status, process };
  }

  async settle() {
    const { scene, database, oracle } = this;
    await scene.pass(2000);
    if (this.asksForOlderData) oracle.expect('use');
    if (scene.hasDeletedData) oracle.expect('accident');
    if (database.serving === undefined) return;
    oracle.serves(database.serving.data.rows);
    this.asksForOlderData &&= scene.lock !== undefined;
  }

  /** Runs the commands that `why` gives for the namespace, and returns the status of the last. */
  async #followWhy() {
    const { scene, oracle } = this;
    await scene.pass(SILENCE_MS);
    const { codes, advice } = await explainAll(scene, [undefined]);
    oracle.explained(codes);
    let status = 'skipped';
    for (const text of new Set(advice)) {
      const next = this.#issued.findLast(({ line }) => text.startsWith(line));
      if (next) ({ status } = await this.command({ ...next.step, insists: next.step.command === 'use' }, next.call));
    }
    return status;
  }

  async step(step) {
    const { scene, oracle } = this;
    const { command, fault } = step;
    if (command === undefined) return this.act(step).then(() => this.settle());
    if (['migrate', 'move'].includes(command) && !step.isRerun) await scene.correct();
    let { status } = await (step.inCluster ? runAsJob(this, step) : this.command(step));
    this.outcomes.push({ command, status });
    if (status === 'killed' && fault?.isPastEnd) oracle.fail('model', `${command} has more writes than ROUTES lists`);
    if (status === 'killed' && fault?.next) await this.step(fault.next);
    if (fault?.followsWhy && scene.lock) status = await this.settle().then(() => this.#followWhy());
    if (step.mustComplete) {
      // A command that is killed after it has released its lock leaves nothing to run again.
      oracle.recovered({ obstacle: !['completed', 'killed'].includes(status) && `${command} was ${status}` });
      await scene.until(() => scene.whyNotWhole() === null, SETTLE_MS);
      this.#judgeSuccess(command, this.#issued.at(-1).call.goal);
    }
    if (fault?.action === 'power-off') await scene.surroundings.repair().then(() => scene.pass(10_000));
    await this.settle();
  }

  async recover() {
    const { scene, database, oracle } = this;
    scene.trace?.('faults stop');
    await scene.surroundings.repair();
    for (let runs = 0; runs < RECOVERY_RUNS && scene.lock && !oracle.violation; runs++) {
      await this.#followWhy();
      await this.settle();
    }
    oracle.recovered({
      obstacle: scene.lock ? `${scene.lock} blocks later commands` : scene.isSwapping && 'a swap is unfinished',
    });
    await scene.correct();
    if (scene.hasDeletedData || oracle.violation) return;
    await scene.until(() => scene.whyNotWhole() === null, 4 * SETTLE_MS);
    oracle.recovered({ obstacle: scene.whyNotWhole() });
    if (oracle.violation) return;
    const { chart, uid } = database.serving;
    const { hasPolicy, fromDeployment, toDeployment } = scene.setup;
    if (hasPolicy && !fromDeployment && !toDeployment && chart !== EXTERNAL)
      oracle.followed({ isProtected: await scene.until(() => scene.isProtected, 2 * SETTLE_MS) });
    const rejection = await scene.helm(chart, { force: false });
    await this.settle();
    const restart = database.serving?.uid !== uid && 'the chart has restarted the database';
    oracle.reapplied('the last command', { rejection: rejection ?? scene.whyNotWhole() ?? restart, codes: [] });
  }
}

export async function runMigration({ seed, setup, steps }, trace = undefined) {
  const scene = await Scene.start(seed, setup, trace, {}, new MigrationScene());
  const sequence = new Migration(scene);
  const { oracle, database, store } = scene;
  const play = async () => {
    await scene.install();
    const { name, kind } = scene.names('first');
    if (steps.some(({ command }) => command === 'restore'))
      await new Process(scene, { command: 'backup' }).run((context) =>
        perdure.backup({ namespace, name, kind, store, withSecrets: true }, context),
      );
    database.persist(database.serving);
    for (const step of steps) if (!oracle.violation) await sequence.step(step);
    if (!oracle.violation) await sequence.recover();
    return { outcomes: sequence.outcomes, violation: oracle.violation };
  };
  return scene.world.clock.settle(play()).finally(() => scene.stop());
}
