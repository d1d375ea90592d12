// The generated sequences on real servers, through the built command. A client writes throughout, and the same oracle
// judges what the database's own client reads back.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startCli } from '../rig/cli.ts';
import { imagesFile, kubectl, startCluster } from '../rig/cluster.ts';
import { canBuild, importImage } from '../rig/images/database-images.ts';
import { has } from '../rig/process.ts';
import { retry, succeeds, until } from '../rig/waiting.ts';
import { Witness } from '../rig/witness.ts';
import { firstValues, service, statefulSet, storageClass, valuesFor } from './chart.ts';
import { acceptanceIn } from './commands.ts';
import { generate } from './generate.ts';
import { Oracle } from './oracle.ts';
import { ENGINES, withServer } from './real-database.ts';

const { PERDURE_DATABASES = Object.keys(ENGINES).join(), PERDURE_SEED = '1', PERDURE_SLICE = '15' } = process.env;
const POSTGRES = ['postgres:16', 'postgres:17'];
const CAUSES = { restore: 'restore', overwrite: 'restore', use: 'use' };
const SIGNALS = { kill: 'SIGKILL', interrupt: 'SIGINT', action: 'SIGSTOP', rival: 'SIGSTOP', pause: 'SIGSTOP' };
const SERVING_MS = 45_000;
const home = mkdtempSync(join(tmpdir(), 'perdure-sequences-'));
let cluster = null;

class RealSequence {
  log = [];
  unfinished = [];
  /** The rows that were in service when each set of volumes was kept, and those of each backup. */
  copies = new Map();
  rows = [];
  seen = new Set();

  constructor(seed, setup) {
    this.setup = setup;
    this.engine = ENGINES[setup.engine];
    this.namespace = `${setup.engine}-${seed}`;
    this.kube = cluster.kube.in(this.namespace);
    this.store = join(home, this.namespace);
    this.releases = [{ ...firstValues(setup), image: this.engine.image }];
    this.oracle = new Oracle(() => [this.rows, ...this.copies.values()]);
    const acknowledged = async () => (await this.kube.ok(['logs', 'writer'])).match(/^\d+$/gm)?.map(Number) ?? [];
    this.witness = new Witness({ call: acknowledged });
  }

  get values() {
    return this.releases.at(-1);
  }

  manifest = (name = 'db', values = this.values) =>
    withServer(statefulSet(name, values, this.setup), this.setup.engine);
  attempt = (...args) => this.kube.try(args, { timeoutMs: 60_000 });
  applyServices = (label) => this.kube.apply(...['db', 'db-headless'].map((name) => service(name, label)));
  read = async () =>
    (await this.kube.ok(['exec', 'db-0', '--', ...this.engine.read])).match(/^\d+$/gm)?.map(Number) ?? [];

  async release() {
    if (await succeeds(this.kube.apply(this.manifest()))) await this.applyServices(this.values.label);
  }

  async install() {
    await cluster.kube.ok(['create', 'namespace', this.namespace]);
    await this.kube.ok(['create', 'secret', 'generic', 'db', '--from-literal=password=first']);
    await this.release();
    if (this.setup.hasReaders) await this.kube.apply(this.manifest('db-read'));
    const containers = [{ name: 'writer', image: this.engine.image, command: ['sh', '-c', this.engine.writer] }];
    const spec = { containers, terminationGracePeriodSeconds: 0 };
    await retry('the writer is created', () =>
      this.kube.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'writer' }, spec }),
    );
    await retry('it takes writes', async () => expect((await this.read()).length).toBeGreaterThan(2), 300_000);
    await this.kube.ok(['wait', '--for=condition=Ready', 'pod', '--all', '--timeout=300s'], { timeoutMs: 300_000 });
    if (this.setup.hasPolicy) await this.act({ action: 'add-policy' });
    await this.act({ action: 'back-up' });
    await this.settle();
  }

  perdure(args, env = undefined) {
    const all = [...args, '-n', this.namespace, '--kubeconfig', cluster.kubeconfig];
    return startCli(all, { env, preload: env && 'tests/rig/kill-after-write.mjs' });
  }

  kept = async () =>
    JSON.parse((await this.perdure(['volumes', 'kept', '-o', 'json']).done).stdout).kept.map(({ name }) => name);

  async act({ action, pick = 0 }) {
    const { attempt, oracle, setup } = this;
    const member = `db-${pick % this.values.replicas}`;
    this.log.push(`${action} (${pick})`);
    const restarts = ['apply-new', 'roll-back', 'delete-set', 'drain'].includes(action);
    const isHarmful =
      ['reinstall', 'delete-claim', 'come-back-empty'].includes(action) ||
      (setup.deletesClaims && action === 'delete-set');
    // A deleted claim goes whenever its pod next stops, and Redis loses what it cannot save when the user restarts it.
    this.isUserAtFault ||= isHarmful || (restarts && this.savesSlowly);
    if (action === 'roll-back') this.releases.push(this.releases.at(-2) ?? this.values);
    if (action === 'reinstall' || action === 'delete-set') await attempt('delete', 'sts', 'db', '--cascade=foreground');
    if (action === 'reinstall')
      await attempt('delete', 'pvc', '--ignore-not-found', 'data-db-0', 'data-db-1', 'data-db-2');
    if (['apply-new', 'roll-back', 'reinstall', 'delete-set'].includes(action)) await this.release();
    if (action === 'scale' && setup.replicas > 1) {
      this.releases.push({ ...this.values, replicas: 1 + (pick % 3) });
      await attempt('scale', 'sts/db', `--replicas=${this.values.replicas}`);
    }
    if (action === 'drain') await attempt('delete', 'pod', member);
    if (action === 'delete-claim') await attempt('delete', 'pvc', `data-${member}`, '--wait=false');
    if (action === 'delete-finalizer')
      await attempt('patch', 'pod', member, '--type=merge', '-p={"metadata":{"finalizers":null}}');
    if (action === 'edit-secret') await attempt('patch', 'secret', 'db', '-p={"stringData":{"password":"first"}}');
    if (action === 'add-policy')
      await this.kube.apply({
        apiVersion: 'perdure.dev/v1alpha1',
        kind: 'DataPolicy',
        metadata: { name: 'db' },
        spec: {},
      });
    if (action === 'remove-policy') await attempt('delete', 'datapolicy', 'db');
    if (action === 'slow-saves' && this.engine.slowSaves) {
      this.savesSlowly = true;
      await attempt('exec', 'db-0', '--', ...this.engine.slowSaves);
    }
    if (action === 'come-back-empty') {
      const emptying =
        setup.engine === 'redis'
          ? 'rm -f /data/*; REDISCLI_AUTH=$REDIS_PASSWORD redis-cli shutdown nosave'
          : 'rm -rf /data/pg /data/db';
      await attempt('exec', 'db-0', '--', 'sh', '-c', emptying);
      await attempt('delete', 'pod', 'db-0', '--grace-period=1');
    }
    if (action === 'back-up') {
      const rows = await this.read().catch(() => []);
      const { code } = await this.perdure(['backup', 'sts/db', this.store, '--with-secrets']).done;
      if (code === 0) this.copies.set(`backup-${this.log.length}`, rows);
    }
    if (isHarmful) oracle.lossEnded();
  }

  async argumentsOf(step) {
    const { command, pick } = step;
    const values = valuesFor(step, this.values, this.setup);
    // Only two major versions of PostgreSQL are built.
    this.releases.push(
      command === 'upgrade' && this.setup.engine === 'postgresql' ? { ...values, image: POSTGRES[1] } : values,
    );
    const change = (...args) => [...args, '--timeout', '60s'];
    if (command === 'use' || command === 'release') {
      const kept = await this.kept();
      return kept.length === 0 ? null : ['volumes', command, kept[pick % kept.length]];
    }
    if (command === 'resize') return change('resize', 'sts/db', '--to', values.size);
    if (command === 'move') return change('move', 'sts/db', '--storage-class', values.storageClass);
    if (command === 'rebuild') return change('rebuild', this.setup.hasReaders ? 'pod/db-read-0' : 'pod/db-1');
    if (command === 'upgrade') return change('upgrade', 'sts/db', '--image', this.values.image, '--no-backup');
    if (command === 'switchover' || command === 'rotate') return change(command, 'sts/db');
    if (command !== 'recreate')
      return ['restore', join(this.store, 'db'), '--in-place', ...(command === 'overwrite' ? ['--overwrite'] : [])];
    const file = `${this.store}-${this.releases.length}.json`;
    writeFileSync(file, JSON.stringify(this.manifest()));
    return change('recreate', '-f', file);
  }

  /** Runs what a fault does while the command is stopped by SIGSTOP. */
  async meanwhile({ child, done }, step, args) {
    let hasEnded = false;
    void done.then(() => (hasEnded = true));
    const isStopped = () => hasEnded || / T /.test(readFileSync(`/proc/${child.pid}/stat`, 'utf8'));
    await until(
      'the command is stopped or has ended',
      () => succeeds((async () => expect(isStopped()).toBe(true))()),
      600_000,
    );
    if (hasEnded) return;
    const { fault } = step;
    if (fault.kind === 'action') await this.act(fault);
    else
      await this.command(
        fault.kind === 'rival' ? fault.rival : { ...step, fault: undefined },
        fault.kind === 'rival' ? undefined : args,
      );
    child.kill('SIGCONT');
  }

  async command(step, given = undefined) {
    const { command, fault } = step;
    const args = given ?? (await this.argumentsOf(step));
    if (args === null) return;
    const signal = SIGNALS[fault?.kind];
    const running = this.perdure(args, signal && { KILL_AFTER_WRITE: `${fault.at}`, KILL_SIGNAL: signal });
    if (signal === 'SIGSTOP') await this.meanwhile(running, step, args);
    const { code, output } = await running.done;
    const isRefused = code > 0 && /nothing was changed|pass --/i.test(output.split('\n').at(-1));
    this.log.push(`${args.join(' ')} => ${code}: ${output.replaceAll('\n', ' | ').slice(-1500)}`);
    const status = code === 0 ? 'completed' : code < 0 ? 'killed' : isRefused ? 'refused' : 'failed';
    counts[`${this.setup.engine} ${status}`] = (counts[`${this.setup.engine} ${status}`] ?? 0) + 1;
    if (command in CAUSES && !isRefused) this.oracle.expect(CAUSES[command]);
    if (CAUSES[command] === 'restore' && code === 0) this.hasSafetyCopy = true;
    if (code === 0 && command === 'release') {
      this.copies.delete(args[2]);
      this.oracle.destroyed(args[2], { isAccepted: args.includes('--accept') });
    } else if (code === 0 && signal === undefined && (this.isServing || command in CAUSES))
      await this.read().catch(({ message }) => this.oracle.fail('false-success', `${command}: ${message}`));
    if (code !== 0 && !isRefused) this.unfinished.push({ step: { command }, args });
    const offered = isRefused && step.insists && acceptanceIn(output.split('\n').at(-1));
    if (offered) await this.command({ command }, [...args, ...offered.accept.flatMap((id) => ['--accept', id])]);
    if (code < 0 && fault.next) await this.act(fault.next);
  }

  async settle() {
    const { oracle } = this;
    const acknowledged = await this.witness.acknowledged();
    for (const write of acknowledged.filter((each) => !this.seen.has(each))) oracle.acknowledged(write);
    this.seen = new Set(acknowledged);
    const rows = await retry('it is read', this.read, SERVING_MS).catch(() => null);
    this.isServing = rows !== null;
    this.log.push(`  ${rows?.length ?? 'no'} rows of ${acknowledged.length}`);
    if (rows === null) return;
    const held = [...this.rows, ...acknowledged.filter((each) => each > Math.max(0, ...this.rows))];
    for (const name of await this.kept()) if (!this.copies.has(name)) this.copies.set(name, [...held]);
    if (this.hasSafetyCopy) this.copies.set(`safety-copy-${this.log.length}`, held);
    this.hasSafetyCopy = false;
    this.rows = rows;
    if (this.isUserAtFault) oracle.expect('accident');
    oracle.serves(rows);
    if (this.isUserAtFault) oracle.excuse({ isQuiet: true });
    for (const { step } of this.unfinished) if (step.command in CAUSES) oracle.expect(CAUSES[step.command]);
    const claims = await this.kube.ok(['get', 'pvc']);
    this.isUserAtFault = claims.includes('Terminating');
  }

  async run(steps) {
    await this.install();
    for (const step of steps) {
      await (step.action ? this.act(step) : this.command(step));
      await this.settle();
    }
    for (const { step, args } of this.unfinished.toReversed()) {
      if (this.isServing) break;
      await this.command(step, args);
      await this.settle();
    }
  }
}

const counts = {};
const canRun = kubectl !== undefined && ['redis-server', 'mariadb'].every(has) && POSTGRES.every(canBuild);

describe.skipIf(!canRun)('generated sequences', { concurrent: true }, () => {
  beforeAll(async () => {
    cluster = await startCluster({
      images: imagesFile('sequences', [{ match: 'mariadb', command: ['/usr/sbin/mariadbd'] }]),
    });
    for (const image of POSTGRES) await importImage(cluster.perdure, image);
    await cluster.kube.apply(...['fast', 'cheap'].map(storageClass));
  });
  afterAll(async () => {
    console.table(counts);
    await cluster?.remove();
    rmSync(home, { recursive: true, force: true });
  });

  const seeds = Array.from({ length: Number(PERDURE_SLICE) }, (_, at) => Number(PERDURE_SEED) + at);
  it.for(
    seeds.flatMap((seed) => PERDURE_DATABASES.split(',').map((engine) => [engine, seed])),
  )('%s, seed %d, loses nothing', async ([engine, seed]) => {
    // These servers elect no leader.
    const { setup, steps } = generate(seed, { engines: [[engine, 1]], isModel: false });
    const sequence = new RealSequence(seed, setup);
    const error = await sequence.run(steps).catch((each) => each);
    const report = [`${engine}, seed ${seed}: ${JSON.stringify(setup)}`, ...sequence.log].join('\n  ');
    console.log(`${report}\n  ${sequence.seen.size} writes; ${sequence.isServing ? 'serving' : 'down'} at the end`);
    await sequence.attempt('delete', 'datapolicy', '--all');
    await cluster.kube.try(['delete', 'namespace', sequence.namespace, '--wait=false']);
    expect(error ?? sequence.oracle.violation?.message).toBeUndefined();
  });
});
