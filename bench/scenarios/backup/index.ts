import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Figure, Scenario } from '../../scenario.ts';
import { Site } from './site.ts';

const GIGABYTES = (process.env.PERDURE_BENCH_GB ?? '1.5,15').split(',').map(Number);
/** A row takes about 1,020 bytes on disk. */
const VALUES = {
  compressible: "convert_to(rpad(n::text, 980), 'UTF8')",
  random: 'gen_random_bytes(980)',
};

type Add = (name: string, value: number, unit: Figure['unit']) => void;

function compare(add: Add, name: string, seconds: number, other: string, otherSeconds: number): void {
  add(name, seconds, 's');
  add(`${name} / ${other} (${otherSeconds.toFixed(1)} s)`, seconds / otherSeconds, '×');
}

function full(site: Site, store: string, add: Add): void {
  const tar = join(site.home, 'base');
  const base = site.run('pg_basebackup', '-D', tar, '--format=tar', '--compress=1', '--checkpoint=fast');
  rmSync(tar, { recursive: true });
  const counted = site.perdure('backup', 'sts/db', store, '--compress=gzip');
  rmSync(store, { recursive: true });
  const own = site.perdure('backup', 'sts/db', store, '--compress=gzip', '--no-counts');
  compare(add, 'full', counted.seconds, 'pg_basebackup', base.seconds);
  compare(add, 'full without counts', own.seconds, 'pg_basebackup', base.seconds);
  add('full: stored', JSON.parse(own.stdout).status.bytes / 2 ** 20, 'MiB');
  add('full: peak memory', own.peakMiB, 'MiB');
}

function increment(site: Site, rows: number, value: string, add: Add): void {
  const [bare, own] = [`${site.bucket}/bare`, `restic:${site.bucket}/own`];
  const restic = () => site.run('restic', '-r', bare, 'backup', '--exclude=pg_wal', site.pgData);
  site.run('restic', '-r', bare, 'init');
  restic();
  site.perdure('backup', 'sts/db', own, '--no-counts');
  site.run('psql', '-c', `update filler set value = ${value} where n <= ${Math.round(rows / 100)}`, '-c', 'checkpoint');
  const other = restic();
  const { seconds, stdout } = site.perdure('backup', 'sts/db', own);
  const { bytes, databaseFiles } = JSON.parse(stdout).status;
  compare(add, 'increment', seconds, 'restic', other.seconds);
  add('increment: stored, of the data', (100 * (databaseFiles.addedBytes + bytes)) / databaseFiles.fileBytes, '%');
}

/** pgBackRest restores a backup of the stopped server into the same volume. Both times include the start of a pod. */
async function restore(site: Site, store: string, add: Add): Promise<void> {
  const restored = (...flags: readonly string[]) => site.perdure('restore', join(store, 'db'), '-n', 'copy', ...flags);
  const checked = restored();
  await site.deleteNamespace('copy');
  const unchecked = restored('--no-verify');
  await site.deleteNamespace('copy');
  rmSync(store, { recursive: true });
  await site.scale(0);
  const places = ['repo1-path', 'log-path', 'lock-path'].map((name) => `--${name}=${site.home}/backrest`);
  const backrest = (...args: readonly string[]) =>
    site.run('pgbackrest', '--stanza=db', `--pg1-path=${site.pgData}`, ...places, ...args);
  backrest('--no-online', 'stanza-create');
  backrest('--no-online', '--type=full', '--compress-type=gz', '--compress-level=1', 'backup');
  site.run('find', site.pgData, '-mindepth', '1', '-delete');
  const startedAt = performance.now();
  backrest('--type=none', 'restore');
  await site.scale(1);
  const seconds = (performance.now() - startedAt) / 1000;
  compare(add, 'restore', JSON.parse(checked.stdout).rtoSeconds, 'pgBackRest', seconds);
  compare(add, 'restore --no-verify', JSON.parse(unchecked.stdout).rtoSeconds, 'pgBackRest', seconds);
  add('restore: peak memory', checked.peakMiB, 'MiB');
}

async function measure(gigabytes: number, kind: keyof typeof VALUES, add: Add): Promise<void> {
  const site = new Site();
  const [rows, store] = [Math.round((gigabytes * 1e9) / 1020), join(site.home, 'store')];
  try {
    await site.start();
    appendFileSync(join(site.pgData, 'pg_hba.conf'), 'host replication all all scram-sha-256\n');
    const statements = [
      ...['select pg_reload_conf()', 'create extension pgcrypto'],
      `create table filler as select n, ${VALUES[kind]} as value from generate_series(1, ${rows}) n`,
      ...['vacuum freeze', 'checkpoint'],
    ];
    site.run('psql', '-v', 'ON_ERROR_STOP=1', ...statements.flatMap((statement) => ['-c', statement]));
    full(site, store, add);
    increment(site, rows, VALUES[kind], add);
    await restore(site, store, add);
  } finally {
    site.stop();
  }
}

export const backup: Scenario = {
  name: 'backup',
  what: 'PostgreSQL beside pg_basebackup, restic and pgBackRest, at the sizes in PERDURE_BENCH_GB (needs root, minio, and disk for five copies)',
  args: ['--runtime', 'simulated'],
  async run({ pid }) {
    const figures: Figure[] = [];
    for (const gigabytes of pid === 0 ? [] : GIGABYTES)
      for (const kind of ['compressible', 'random'] as const)
        await measure(gigabytes, kind, (name, value, unit) =>
          figures.push({ name: `${gigabytes} GB ${kind}: ${name}`, value, unit }),
        );
    return figures;
  },
};
