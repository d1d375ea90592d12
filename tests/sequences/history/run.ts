// Runs one sequence of backups, log runs and restores, and holds the store to the windows that it reports.

import { takeOver } from '../../../src/operations/backup/history/takeovers.ts';
import { historyOf } from '../../../src/operations/backup/list.ts';
import { findBackup, locateBackup } from '../../../src/operations/backup/restore/find.ts';
import { logAfter } from '../../../src/operations/backup/stored-log.ts';
import * as perdure from '../../../src/operations/index.ts';
import { keyFileWith } from '../../rig/backups/keys.ts';
import { commandOf } from '../commands.ts';
import { NAMESPACE as namespace } from '../database.ts';
import { Process } from '../process.ts';
import { Scene } from '../scene.ts';
import { loadLog, replay, timeText } from './model.ts';
import { addNamesake, addReplacement, damage, NAMESAKE, namesIn, rot, rowsIn, textOf, viewOf } from './store.ts';

const RULES = [
  { owner: 'schedule/hourly', keep: 1 },
  { owner: 'schedule/hourly', keep: 2 },
  { owner: 'schedule/nightly', keepForMs: 30_000 },
  { owner: 'command-line' },
];
const KEY_FILES = [[0], [1], [2], [0, 1], [1, 2], [0, 1, 2]].map((each) => keyFileWith(...each));
const STEP_MS = 4000;
const covers = (windows, time) => windows.some(({ from, until }) => from <= time && time <= until);

class HistorySequence {
  outcomes = [];
  /** The owner of each backup, by its name. */
  owners = new Map();
  /** False from a change of the password until the next log run. A password that no run has seen cannot be restored. */
  isPasswordSaved = true;

  /** The runs that hang, each with the number of steps until it carries on. */
  stuck = [];
  /** The backups that a failover has interrupted. What it lost was not stored yet, and they have no place in the log. */
  overtaken = [];

  constructor(scene, { isBucket, isEncrypted }) {
    if (isBucket) scene.store.address = (name) => `s3://model/${name}`;
    if (isEncrypted) Object.assign(this, { keyFile: KEY_FILES[0], allKeys: KEY_FILES.at(-1) });
    this.isBucket = isBucket;
    Object.assign(this, { scene, oracle: scene.oracle, database: scene.database, clock: scene.world.clock });
  }

  async list() {
    const { backups, histories } = await perdure.listStore(this.scene.store);
    const parsed = ({ from, until }) => ({ from: Date.parse(from), until: Date.parse(until) });
    const windows = histories.flatMap(({ id, windows }) => windows.map((each) => ({ ...parsed(each), id })));
    const failovers = histories.flatMap(({ gaps }) => gaps.filter(({ reason }) => reason === 'Failover')).map(parsed);
    this.scene.trace?.(`  listed: ${JSON.stringify(histories.map((each) => [each.backups, each.windows, each.gaps]))}`);
    return { backups: backups.filter(({ spec }) => !spec.uid.startsWith(NAMESAKE)), windows, failovers };
  }

  async expectRows(rows, at) {
    const { rows: acknowledged, lost = [] } = this.database.states.findLast(({ time }) => time <= at);
    this.oracle.recoveredTo(at, rows, {
      acknowledged,
      lost,
      stored: await rowsIn(this.scene.store, this.allKeys, this.overtaken),
    });
  }

  choiceFor = (at) => ({
    backup: { store: this.scene.store, name: 'db' },
    namespace,
    at: timeText(at),
    keyFile: this.allKeys,
  });

  /** Selects the backup and the pieces as a restore does, and replays them without pods. One key must be enough. */
  async probe(at) {
    const failures = [];
    for (const keyFile of this.keyFile ? KEY_FILES.slice(0, 3) : [undefined])
      try {
        const { stored } = await findBackup({ ...this.choiceFor(at), keyFile }, this.scene.world);
        const data = JSON.parse(await textOf(stored));
        for (const piece of await logAfter(stored, keyFile, timeText(at))) loadLog(data, await textOf(piece));
        replay(data, timeText(at));
        return await this.expectRows(data.rows, at);
      } catch (error) {
        failures.push(error.message);
      }
    this.oracle.recoverable(at, { failure: failures.join('; ') });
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
    const options = { namespace, name: 'db', withSecrets: true, keyFile: this.keyFile, ...rules, ...more };
    const before = names.some((name) => this.owners.get(name) === rules.owner) && (await this.list());
    const outcome = await this.run(step, (store, context) => perdure.backup({ ...options, store }, context));
    if (outcome.status === 'completed' && !step.fault) this.hasUncheckedDamage = false;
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

  /** Sometimes the newest backup has rotted without changing its size. It is repaired afterwards, as no window can show that. */
  async prune(step) {
    if (step.fault || step.pick % 3 === 0) return this.backup(step, { pruneOnly: true });
    const { store } = this.scene;
    const { result } = await this.backup(step, { keep: 100 });
    const repair = result && rot(store, result.metadata.name);
    const outcome = await this.backup(step, { pruneOnly: true, keep: 1, keepForMs: undefined });
    if (repair) this.oracle.prunedForRotten(outcome.result?.deleted ?? []);
    repair?.();
    return outcome;
  }

  volumes = (step) => this.backup(step, { volumes: 'only' });
  recreate = (step) => new Process(this.scene, step).run(commandOf({ ...step, pick: 2 }, this.scene)({}));

  async log(step) {
    const began = this.clock.now();
    const outcome = await this.run(step, (store, context) =>
      perdure.backupLog({ namespace, name: 'db', store, keyFile: this.keyFile }, context),
    );
    if (outcome.status !== 'completed') return outcome;
    this.isPasswordSaved = true;
    // A run that has a summary checks only some of the earlier pieces and backups, until the next backup checks all.
    if (this.isCrowded || (this.isBucket && this.hasUncheckedDamage)) return outcome;
    this.oracle.shipped(began, await this.list());
    const { windows, spec } = outcome.result;
    if (windows) this.oracle.reported(windows, (await historyOf(this.scene.store, spec)).windows);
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
    const isSecretStored = this.keyFile !== undefined && this.isPasswordSaved && isLatest && !this.wasReplaced;
    const present = inPlace || isSecretStored ? database.secret() : undefined;
    if (!inPlace) await scene.act({ action: 'lose-everything' });
    const options = {
      ...this.choiceFor(at),
      ...(isLatest && { at: undefined }),
      ...(inPlace && { inPlace, safetyCopy: false }),
    };
    // After a reinstallation, the user has to say whether the new database is meant.
    if (isLatest && this.wasReplaced) options.history = windows.toSorted((a, b) => b.until - a.until)[0].id;
    const call = (_store, context) => perdure.restore(options, context);
    const lastRow = Math.max(...database.states.map((each) => each.rows.at(-1) ?? 0));
    let outcome = await this.run(step, call);
    const wasKilled = outcome.status === 'killed';
    if (wasKilled) outcome = await this.run({ command: step.command }, call);
    // A killed backup of the volumes leaves its mover on the claim. The user deletes a mover that the refusal names.
    const mover = outcome.status === 'refused' && database.object('core/pods', /\S+-mover\b/.exec(outcome.said)?.[0]);
    if (mover) {
      await scene.evictHelpers();
      outcome = await this.run({ command: step.command }, call);
    }
    // A restore that is killed after its last step has nothing to resume. Its rows are judged like any other's.
    const wasDone = wasKilled && !inPlace && outcome.status === 'refused' && database.serving;
    if (outcome.status !== 'completed' && !wasDone)
      return oracle.recoverable(at, { failure: `it is not restored: ${outcome.said}` }) ?? outcome;
    const { rows, password } = database.leader.data;
    await this.expectRows(
      rows.filter((row) => row <= lastRow),
      at,
    );
    oracle.restoredFromLog({
      password,
      secret: database.secret(),
      present,
      isVerified: outcome.result?.verified,
      isLatest,
    });
    database.observe();
    return outcome;
  }

  'in-place' = (step) => this.restore(step, true);
  'after-loss' = (step) => this.restore(step, false);

  /**
   * Another cluster replaces the database, which then comes back. A third cluster must not take its data. The
   * replacement is a plain restore, or a recovery whose record the source reads or, as an earlier release, does not.
   */
  async outlive({ pick }) {
    const { scene, clock } = this;
    const { store } = scene;
    const [source] = (await this.list()).backups.filter(({ state }) => state !== 'Damaged');
    if (source === undefined) return;
    const isAlone = !this.hasTwin && !this.wasReplaced;
    this.hasTwin = true;
    this.isCrowded = true;
    const time = clock.now();
    const replacement = addReplacement(store, time, source);
    const record = () => takeOver(store, { statefulSet: 'db', uid: `${NAMESAKE}2` }, [source], time);
    const kind = ['plain', 'read', 'unread'][pick % 3];
    if (kind === 'read') await record();
    await scene.pass(STEP_MS);
    const command = pick % 4 ? 'log' : 'backup';
    const { result } = await this[command]({ command, pick });
    const isSource = result?.spec.uid === source.spec.uid;
    if (kind === 'read') this.oracle.returned({ hasWritten: isSource });
    if (kind === 'unread') await record();
    if (result !== undefined || kind === 'read') {
      const found = await locateBackup({ ...this.choiceFor(0), at: undefined }).catch(() => undefined);
      this.oracle.chose(found?.name, { replacement, isSettled: isAlone && kind === 'unread' && isSource });
    }
    for (const [name, files] of [...(await store.list(replacement)), ...(await store.list('takeover.'))])
      await store.remove(name, files);
  }

  /** Starts a run that hangs at one of its writes to the store. */
  async stuckJob({ task, pick }) {
    let [writes, hang, resume] = [0];
    const hung = new Promise((resolve) => (hang = resolve));
    const resumed = new Promise((resolve) => (resume = resolve));
    const store = viewOf(this.scene.store, async () => {
      if (++writes <= pick % 5) return;
      hang();
      await resumed;
    });
    const owner = 'schedule/stuck';
    const options = { namespace, name: 'db', store, owner, withSecrets: true, keyFile: this.keyFile };
    const ended = new Process(this.scene, { command: task }).run((context) =>
      (task === 'log' ? perdure.backupLog : perdure.backup)(options, context),
    );
    await Promise.race([hung, ended]);
    this.stuck.push({ stepsLeft: 2 + (pick % 3), resume, ended, failovers: this.database.failovers.length });
  }

  async resumeStuckJobs() {
    for (const job of this.stuck) {
      if (--job.stepsLeft !== 0) continue;
      job.resume();
      const { result } = await job.ended;
      if (result && result.status.log === undefined && this.database.failovers.length > job.failovers)
        this.overtaken.push(result.metadata.name);
      this.isShipping = false;
    }
  }

  async act({ action, task, pick }) {
    if (action === 'stuck-job') return this.stuckJob({ task, pick });
    if (action === 'outlive') return this.outlive({ pick });
    const { scene, database } = this;
    const { data } = database.serving;
    if (action === 'failover') database.rewind(pick % 2 ? 0 : pick % 19, { isFailover: true });
    if (action === 'roll-back') database.rewind(pick % 15, { isFailover: false });
    if (action === 'roll-back') for (let count = pick % 8; count > 0; count--) database.write();
    if (action === 'drop-log') data.oldest = data.offset;
    if (action === 'unlogged') database.write({ isLogged: false });
    if (action === 'damage' && damage(scene.store, pick)) this.hasUncheckedDamage = true;
    if (action === 'change-key') this.keyFile = KEY_FILES[pick % KEY_FILES.length];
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
    if (this.isBucket && this.hasUncheckedDamage) this.isShipping = false;
    await this.resumeStuckJobs();
    const isServing = await scene.until(() => database.serving, 60_000);
    this.oracle.recovered({ obstacle: !isServing && 'clients reach no leader' });
    database.write();
    await scene.pass(STEP_MS);
  }
}

export async function runHistory({ seed, setup, steps }, trace = undefined) {
  const scene = await Scene.start(seed, setup, trace);
  const sequence = new HistorySequence(scene, setup);
  const play = async () => {
    await scene.install();
    for (const step of steps) if (!scene.oracle.violation) await sequence.step(step);
    if (!scene.oracle.violation) await sequence.probeWindows(seed % 120);
    return { outcomes: sequence.outcomes, violation: scene.oracle.violation };
  };
  return scene.world.clock.settle(play()).finally(() => scene.stop());
}
