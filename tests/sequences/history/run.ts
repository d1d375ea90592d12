// Runs one sequence of backups, log runs and restores, and holds the store to the windows that it reports.
import { doubtsAbout, findBackup } from '../../../src/operations/backup/restore/find.ts';
import { logAfter } from '../../../src/operations/backup/stored-log.ts';
import * as perdure from '../../../src/operations/index.ts';
import { commandOf } from '../commands.ts';
import { NAMESPACE as namespace } from '../database.ts';
import { Process } from '../process.ts';
import { Scene } from '../scene.ts';
import { loadLog, replay, timeText } from './model.ts';
import { addNamesake, addReplacement, damage, NAMESAKE, namesIn, rowsIn, viewOf } from './store.ts';

const RULES = [
  { owner: 'schedule/hourly', keep: 1 },
  { owner: 'schedule/hourly', keep: 2 },
  { owner: 'schedule/nightly', keepForMs: 30_000 },
  { owner: 'command-line' },
];
const STEP_MS = 4000;
const covers = (windows, time) => windows.some(({ from, until }) => from <= time && time <= until);

async function textOf(stored) {
  let text = '';
  for await (const chunk of stored.data()) text += chunk;
  return text;
}

class HistorySequence {
  outcomes = [];
  /** The owner of each backup, by its name. */
  owners = new Map();
  /** False from a change of the password until the next log run. A password that no run has seen cannot be restored. */
  isPasswordSaved = true;

  constructor(scene) {
    Object.assign(this, { scene, oracle: scene.oracle, database: scene.database, clock: scene.world.clock });
  }

  async list() {
    const { backups, histories } = await perdure.listStore(this.scene.store);
    const parsed = ({ from, until }) => ({ from: Date.parse(from), until: Date.parse(until) });
    const windows = histories.flatMap((each) => each.windows).map(parsed);
    const failovers = histories.flatMap(({ gaps }) => gaps.filter(({ reason }) => reason === 'Failover')).map(parsed);
    this.scene.trace?.(`  listed: ${JSON.stringify(histories.map((each) => [each.backups, each.windows, each.gaps]))}`);
    return { backups: backups.filter(({ spec }) => !spec.uid.startsWith(NAMESAKE)), windows, failovers };
  }

  expectRows(rows, at) {
    const { rows: acknowledged, lost = [] } = this.database.states.findLast(({ time }) => time <= at);
    this.oracle.recoveredTo(at, rows, { acknowledged, lost, stored: rowsIn(this.scene.store) });
  }

  choiceFor = (at) => ({ backup: { store: this.scene.store, name: 'db' }, namespace, at: timeText(at) });

  /** Selects the backup and the pieces as a restore does, and replays them without pods. */
  async probe(at) {
    try {
      const { stored } = await findBackup(this.choiceFor(at), this.scene.world);
      const data = JSON.parse(await textOf(stored));
      for (const piece of await logAfter(stored, undefined, timeText(at))) loadLog(data, await textOf(piece));
      replay(data, timeText(at));
      this.expectRows(data.rows, at);
    } catch (error) {
      this.oracle.recoverable(at, { failure: error.message });
    }
  }

  /** The answer can change only where a window or a backup begins or ends, or with a write. */
  async probeWindows(pick) {
    const { backups, windows } = await this.list();
    const edges = backups.flatMap(({ status }) => [0, -1].map((more) => Date.parse(status.endedAt) + more));
    edges.push(...this.database.failovers.map((time) => time - 1));
    for (const window of windows) {
      const { from, until } = window;
      for (const at of new Set([from, until, from + Math.floor(((until - from) * pick) / 120), ...edges]))
        if (covers([window], at)) await this.probe(at);
    }
  }

  /** `call` gets the process's view of the store. A fault strikes at a write to the store, or in a restore to the API. */
  async run(step, call) {
    const { kind, at } = step.fault ?? {};
    const isRestore = ['in-place', 'after-loss'].includes(step.command);
    let [writes, beside] = [0, undefined];
    const strike = () => {
      if (kind === 'kill') process.kill();
      if (kind === 'log' || (kind === 'backup' && step.command === 'log'))
        beside = this[kind]({ command: kind, pick: at });
    };
    const process = new Process(this.scene, step, (count) => isRestore && count === at && strike());
    const store = viewOf(this.scene.store, async () => {
      if (isRestore) return;
      if (++writes === 1 + (at % 5)) strike();
      if (kind === 'store-fails' && writes > at % 5) throw new Error('the store is gone');
      if (process.isKilled) await new Promise(() => {});
      await (at % 2 ? beside : undefined);
    });
    const outcome = await process.run((context) => call(store, context));
    await beside;
    return { ...outcome, said: process.output.at(-1) };
  }

  async backup(step, more = {}) {
    const rules = RULES[step.pick % RULES.length];
    const names = namesIn(this.scene.store, /^db-\d/);
    const options = { namespace, name: 'db', withSecrets: true, ...rules, ...more };
    const before = names.some((name) => this.owners.get(name) === rules.owner) && (await this.list());
    const outcome = await this.run(step, (store, context) => perdure.backup({ ...options, store }, context));
    const left = namesIn(this.scene.store, /^db-\d/);
    for (const name of left) if (!this.owners.has(name)) this.owners.set(name, rules.owner);
    for (const name of names.filter((each) => !left.includes(each)))
      this.oracle.pruned(name, { by: rules.owner, owner: this.owners.get(name) });
    if (before) await this.expectWindowsKept(before);
    for (const { name, change } of outcome.result?.retention?.backups ?? [])
      if (change) this.oracle.held(name, change.reason, { hasOtherDatabase: this.wasReplaced || this.hasTwin });
    return outcome;
  }

  /** A schedule's backup keeps its log. */
  async expectWindowsKept(before) {
    const after = await this.list();
    for (const { metadata, spec, status, state } of after.backups)
      if (spec.keepsLog && state === 'Stored')
        this.oracle.retained(metadata.name, Date.parse(status.endedAt), before.windows, after);
  }

  prune = (step) => this.backup(step, { pruneOnly: true });
  volumes = (step) => this.backup(step, { volumes: 'only' });
  recreate = (step) => new Process(this.scene, step).run(commandOf({ ...step, pick: 2 }, this.scene)({}));

  async log(step) {
    const began = this.clock.now();
    const outcome = await this.run(step, (store, context) =>
      perdure.backupLog({ namespace, name: 'db', store }, context),
    );
    if (outcome.status !== 'completed') return outcome;
    this.isPasswordSaved = true;
    if (!this.isCrowded) this.oracle.shipped(began, await this.list());
    return outcome;
  }

  async restore(step, inPlace) {
    const { scene, database, oracle } = this;
    const { windows, failovers } = await this.list();
    const window = windows[step.pick % windows.length];
    if (window === undefined) return { status: 'skipped' };
    // Some restores are to a moment ago, for which the source must first give the rest of its log.
    const isRecent = inPlace && step.pick % 3 === 0 && this.isShipping;
    const isLatest = step.pick % 3 === 1 && this.isShipping && this.isPasswordSaved;
    const within = window.until - Math.floor(((window.until - window.from) * step.pick) / 120);
    const end = Math.max(...[...windows, ...failovers].map(({ until }) => until));
    const at = isRecent ? this.clock.now() - 1 : isLatest ? end + 1 : within;
    if (!inPlace) await scene.act({ action: 'lose-everything' });
    const options = {
      ...this.choiceFor(at),
      ...(isLatest && { at: undefined }),
      ...(inPlace && { inPlace, safetyCopy: false }),
    };
    const call = (_store, context) => perdure.restore(options, context);
    const lastRow = Math.max(...database.states.map((each) => each.rows.at(-1) ?? 0));
    let outcome = await this.run(step, call);
    const wasKilled = outcome.status === 'killed';
    if (wasKilled) outcome = await this.run({ command: step.command }, call);
    // A restore that is killed after its last step has nothing to resume. Its rows are judged like any other's.
    const wasDone = wasKilled && !inPlace && outcome.status === 'refused' && database.serving;
    if (outcome.status !== 'completed' && !wasDone)
      return oracle.recoverable(at, { failure: `it is not restored: ${outcome.said}` }) ?? outcome;
    const { rows, password } = database.leader.data;
    this.expectRows(
      rows.filter((row) => row <= lastRow),
      at,
    );
    oracle.restoredFromLog({ password, secret: database.secret(), isVerified: outcome.result?.verified, isLatest });
    database.observe();
    return outcome;
  }

  'in-place' = (step) => this.restore(step, true);
  'after-loss' = (step) => this.restore(step, false);

  /** Another cluster replaces the database, which then comes back. A third cluster must not take its data in silence. */
  async outlive({ pick }) {
    const { scene, clock } = this;
    const [source] = (await this.list()).backups;
    if (source === undefined) return;
    this.hasTwin = true;
    const replacement = addReplacement(scene.store, clock.now(), source);
    await scene.pass(STEP_MS);
    const command = pick % 4 ? 'log' : 'backup';
    if ((await this[command]({ command, pick })).status === 'completed') {
      const choice = { ...this.choiceFor(0), at: undefined };
      const found = await findBackup(choice).catch(() => undefined);
      const name = found?.stored.backup.metadata.name ?? replacement;
      const offersHistories = name !== replacement && (await doubtsAbout(found, choice)).join().includes('--history');
      this.oracle.chose(name, { replacement, offersHistories });
    }
    await scene.store.remove(replacement, (await scene.store.list(replacement)).get(replacement));
  }

  async act({ action, pick }) {
    if (action === 'outlive') return this.outlive({ pick });
    const { scene, database } = this;
    const { data } = database.serving;
    if (action === 'failover') database.rewind(pick % 2 ? 0 : pick % 7, { isFailover: true });
    if (action === 'roll-back') database.rewind(pick % 15, { isFailover: false });
    if (action === 'roll-back') for (let count = pick % 8; count > 0; count--) database.write();
    if (action === 'drop-log') data.oldest = data.offset;
    if (action === 'unlogged') database.write({ isLogged: false });
    if (action === 'damage') damage(scene.store, pick);
    if (action === 'namesake')
      this.owners.set(addNamesake(scene.store, this.clock.now(), pick % 2 === 0), 'a namesake');
    this.hasTwin ||= action === 'namesake' && pick % 2 === 0;
    this.wasReplaced ||= action === 'reinstall';
    if (action === 'reinstall') {
      await scene.act({ action: 'lose-everything' });
      await scene.setSecret('first');
      await scene.act({ action: 'apply-new' });
    }
    if (action !== 'password' || !this.isPasswordSaved) return;
    this.isPasswordSaved = false;
    data.password = `password-${this.clock.now()}`;
    database.append(data, { password: data.password });
    await scene.setSecret(data.password);
  }

  async step(step) {
    const { scene, database } = this;
    const { command, action, fault } = step;
    scene.trace?.(`${timeText(this.clock.now())} ${JSON.stringify(step)}`);
    this.isCrowded = ['log', 'backup'].includes(fault?.kind);
    const { status } = command ? await this[command](step) : ((await this.act(step)) ?? {});
    // The rules above judge retention. It may delete the last copy of a write that a restore has left behind.
    this.oracle.excuse();
    if (command) this.outcomes.push({ command, status });
    this.isShipping =
      command === 'log' ? status === 'completed' && !this.isCrowded : this.isShipping && action === 'password';
    const isServing = await scene.until(() => database.serving, 60_000);
    this.oracle.recovered({ obstacle: !isServing && 'clients reach no leader' });
    database.write();
    await scene.pass(STEP_MS);
  }
}

export async function runHistory({ seed, setup, steps }, trace = undefined) {
  const scene = await Scene.start(seed, setup, trace);
  const sequence = new HistorySequence(scene);
  const play = async () => {
    await scene.install();
    for (const step of steps) if (!scene.oracle.violation) await sequence.step(step);
    if (!scene.oracle.violation) await sequence.probeWindows(seed % 120);
    return { outcomes: sequence.outcomes, violation: scene.oracle.violation };
  };
  return scene.world.clock.settle(play()).finally(() => scene.stop());
}
