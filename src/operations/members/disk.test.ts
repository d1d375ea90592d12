import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { pod, set } from '../base/testing/objects.ts';
import { withDiskChecked, withFullDiskFound } from './disk.ts';

it.for([
  ['a tablespace', 'mkdir -p out/PG_15/5; touch out/PG_15/5/9; ln -s "$PWD/out" data/pg_tblspc/1', 'DataOutsideVolume'],
  ['the WAL', 'mkdir out/archive_status; ln -s "$PWD/out" data/pg_wal', 'DataOutsideVolume'],
  ['a table of MariaDB', 'mkdir data/shop; echo "$PWD/out/t.ibd" >data/shop/t.isl', 'DataOutsideVolume'],
  ['a temporary tablespace', 'mkdir -p out/PG_15/pgsql_tmp; ln -s "$PWD/out" data/pg_tblspc/1', undefined],
  ['the log', 'touch out/server.log; ln -s "$PWD/out" data/log', undefined],
])('judges %s outside the claim', async ([, layout, expected], { onTestFinished }) => {
  const cwd = mkdtempSync(join(tmpdir(), 'perdure-disk-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  execFileSync('sh', ['-ec', `mkdir -p out data/pg_tblspc; ${layout}`], { cwd });
  const directory = join(cwd, 'data');
  const members = [{ name: 'db', pod: pod(0), container: { volumeMounts: [{ name: 'data', mountPath: directory }] } }];
  const exec = async (_, [program, ...args]) => execFileSync(program, args, { encoding: 'utf8' });
  const { db } = await withDiskChecked(
    { db: { role: 'leader', directory, writes: { refusal: null } } },
    { members, exec },
  );
  expect([db.mayStop?.why.reason, db.writes]).toEqual([expected, { refusal: null }]);
});

it.each([
  ['could not write init file', 0, true],
  ['could not write init file', 90_000, undefined],
  ['password authentication failed', 0, undefined],
])('blames the volume, also in its wording, for "%s" with %i KiB free: %s', async (silent, free, expected) => {
  const containers = [{ name: 'db', image: 'postgres:17', env: [{ name: 'PGDATA', value: '/data/pg' }] }];
  const access = {
    sets: [{ set: set({ spec: { template: { spec: { containers } } } }), pods: [pod(0, { spec: { containers } })] }],
    profile: { name: 'postgresql', images: ['postgres'] },
    transport: { exec: async () => `/dev/vdb 100000 1 ${free} 99% /data\n` },
  };
  const found = await withFullDiskFound({ name: 'web-0', role: null, silent }, access);
  expect([found.cannotSave, found.silent.includes('/data/pg')]).toEqual([expected, expected === true]);
});
