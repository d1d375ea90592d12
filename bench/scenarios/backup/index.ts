import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Figure, Scenario } from '../../scenario.ts';
import { Site } from './site.ts';

const GIGABYTES = (process.env.PERDURE_BENCH_GB ?? '1.5,15').split(',').map(Number);
const GOALS_ONLY = process.env.PERDURE_BENCH_GOALS_ONLY === '1';
/** A row takes about 1,020 bytes on disk. */
const VALUES = {
  compressible: "convert_to(rpad(n::text, 980), 'UTF8')",
  random: 'gen_random_bytes(980)',
};

const KINDS = (['compressible', 'random'] as const).filter((kind) => kind === (process.env.PERDURE_BENCH_DATA ?? kind));

type Add = (name: string, value: number, unit: Figure['unit']) => void;

function compare(add: Add, name: string, seconds: number, others: Readonly<Record<string, number>>): void {
  add(name, seconds, 's');
  for (const [other, otherSeconds] of Object.entries(others)) {
    add(`${name}: ${other}`, otherSeconds, 's');
    add(`${name} / ${other}`, seconds / otherSeconds, '×');
  }
}

/** Leaves a backup in the store. */
function full(site: Site, store: string, add: Add): void {
  const baseBackup = (compression: string): number => {
    const tar = join(site.home, 'base');
    const { seconds } = site.run('pg_basebackup', '-D', tar, '-Ft', `--compress=${compression}`, '--checkpoint=fast');
    rmSync(tar, { recursive: true });
    return seconds;
  };
  const peers = {
    'pg_basebackup with gzip': baseBackup('gzip:1'),
    ...(!GOALS_ONLY && { 'pg_basebackup with zstd': baseBackup('zstd:1') }),
  };
  const withValues = GOALS_ONLY ? null : site.perdure('backup', 'sts/db', store, '--value-checksums');
  rmSync(store, { recursive: true, force: true });
  const own = site.perdure('backup', 'sts/db', store);
  compare(add, 'full', own.seconds, peers);
  if (withValues !== null) add('full: added by --value-checksums', withValues.seconds - own.seconds, 's');
  add('full: stored', JSON.parse(own.stdout).status.bytes / 2 ** 20, 'MiB');
  add('full: peak memory', own.peakMiB, 'MiB');
}

/** Each increment follows a change of its own, so that only one repository takes up space at a time. */
function increment(site: Site, rows: number, value: string, add: Add): void {
  const [bare, own] = [`${site.bucket}/bare`, `restic:${site.bucket}/own`];
  const share = Math.round(rows / 100);
  const change = (index: number) => {
    const update = `update filler set value = ${value} where n > ${index * share} and n <= ${(index + 1) * share}`;
    site.run('psql', '-c', update, '-c', 'vacuum freeze filler', '-c', 'checkpoint');
  };
  const restic = () => site.run('restic', '-r', bare, 'backup', '--exclude=pg_wal', site.pgData);
  site.run('restic', '-r', bare, 'init');
  restic();
  change(0);
  const other = restic();
  site.emptyBucket();
  site.perdure('backup', 'sts/db', own, '--no-counts');
  change(1);
  const uncounted = site.perdure('backup', 'sts/db', own, '--no-counts');
  change(2);
  const { seconds, stdout, peakMiB } = site.perdure('backup', 'sts/db', own);
  site.emptyBucket();
  const { bytes, databaseFiles } = JSON.parse(stdout).status;
  compare(add, 'increment', seconds, { restic: other.seconds });
  compare(add, 'increment without counts', uncounted.seconds, { restic: other.seconds });
  add('increment: stored, of the data', (100 * (databaseFiles.addedBytes + bytes)) / databaseFiles.fileBytes, '%');
  add('increment: peak memory', peakMiB, 'MiB');
}

const wipe = (site: Site): unknown => site.run('find', site.pgData, '-mindepth', '1', '-delete');

/** pgBackRest restores a backup of the stopped server into the same volume. The seconds include the start of a pod. */
async function restoreWithBackRest(site: Site): Promise<number> {
  await site.scale(0);
  const repository = join(site.home, 'backrest');
  const places = ['repo1-path', 'log-path', 'lock-path'].map((name) => `--${name}=${repository}`);
  const backrest = (...args: readonly string[]) =>
    site.run('pgbackrest', '--stanza=db', `--pg1-path=${site.pgData}`, ...places, ...args);
  backrest('--no-online', 'stanza-create');
  backrest('--no-online', '--type=full', '--compress-type=gz', '--compress-level=1', '--process-max=2', 'backup');
  wipe(site);
  const startedAt = performance.now();
  backrest('--type=none', 'restore');
  await site.scale(1);
  const seconds = (performance.now() - startedAt) / 1000;
  rmSync(repository, { recursive: true });
  return seconds;
}

async function restore(site: Site, store: string, otherSeconds: number, add: Add): Promise<void> {
  await site.scale(0);
  wipe(site);
  const checked = site.perdure('restore', join(store, 'db'), '-n', 'copy');
  const { rtoSeconds } = JSON.parse(checked.stdout);
  compare(add, 'restore', rtoSeconds, { pgBackRest: otherSeconds });
  add('restore: checks after the first query', checked.seconds - rtoSeconds, 's');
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
    increment(site, rows, VALUES[kind], add);
    const backRestSeconds = await restoreWithBackRest(site);
    full(site, store, add);
    await restore(site, store, backRestSeconds, add);
  } finally {
    site.stop();
  }
}

export const backup: Scenario = {
  name: 'backup',
  what: 'PostgreSQL beside pg_basebackup, restic and pgBackRest, at the sizes in PERDURE_BENCH_GB (needs root, minio, and disk for two copies)',
  args: ['--runtime', 'simulated'],
  async run({ pid }) {
    const figures: Figure[] = [];
    for (const gigabytes of pid === 0 ? [] : GIGABYTES)
      for (const kind of KINDS)
        await measure(gigabytes, kind, (name, value, unit) => {
          figures.push({ name: `${gigabytes} GB ${kind}: ${name}`, value, unit });
          // A run takes most of an hour.
          console.error(`${figures.at(-1)!.name}: ${value.toFixed(2)} ${unit}`);
        });
    return figures;
  },
};
