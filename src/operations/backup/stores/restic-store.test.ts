import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { beforeEach, expect, it } from 'vitest';
import { ResticStore } from './restic-store.ts';

const hasRestic = spawnSync('restic', ['version']).status === 0;
let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'perdure-restic-'));
  return () => rmSync(folder, { recursive: true });
});
const env = () => ({ PATH: process.env.PATH, RESTIC_PASSWORD: 'test', RESTIC_CACHE_DIR: join(folder, 'cache') });
const open = () => new ResticStore(join(folder, 'repository'), env());

it.skipIf(!hasRestic)(
  'keeps prune out while it reads, and still reads a read-only repository',
  { timeout: 120_000 },
  async () => {
    const [store, repository, data] = [open(), join(folder, 'repository'), Buffer.alloc(8 << 20)];
    await (await store.begin('db')).write('data', Readable.from([data]));
    const reading = store.read('db', 'data');
    await reading.next();
    const { stderr } = spawnSync('restic', ['-r', repository, 'prune'], { env: env(), encoding: 'utf8' });
    await buffer(reading);
    expect(stderr).toContain('already locked');

    // Permissions do not stop root.
    if (spawnSync('mount', ['--bind', '-o', 'ro', repository, repository]).status !== 0)
      chmodSync(join(repository, 'locks'), 0o500);
    const script = readFileSync(join(import.meta.dirname, '../volumes/restic.sh'), 'utf8');
    const mover = spawnSync('sh', ['-c', script.replace(/\/(mover|volumes)/g, folder), 'sh', 'load', 'latest', ''], {
      env: { ...env(), RESTIC_REPOSITORY: repository },
      encoding: 'utf8',
    });
    const read = await buffer(store.read('db', 'data')).finally(() => spawnSync('umount', [repository]));
    expect(read.equals(data)).toBe(true);
    expect(mover).toMatchObject({ status: 0, stderr: '' });
  },
);

it.skipIf(!hasRestic)('trusts neither its cache nor an incomplete listing', { timeout: 120_000 }, async () => {
  const damage = (kind: string): void => {
    const directory = join(folder, 'repository', kind);
    for (const name of readdirSync(directory)) {
      rmSync(join(directory, name));
      writeFileSync(join(directory, name), Buffer.alloc(100));
    }
  };
  const store = open();
  await (await store.begin('db')).finish('description');
  damage('index');
  await expect(text(store.read('db', 'backup.yaml'))).rejects.toThrow('restic');
  damage('snapshots');
  const later = open();
  await expect(later.remove('db', ['data'])).rejects.toThrow('could not list every snapshot');
  expect(later.listingError()).toBeDefined();
});

it('reads each description once, and takes a lock for manifests only after a failure', async () => {
  const names = ['db-20270101t000000z', 'db-20270102t000000z'];
  const snapshots = names.flatMap((name, index) =>
    ['backup', 'manifests'].map((file) => ({ id: file + index, tags: [`backup=${name}`, `file=${file}.yaml`] })),
  );
  const script = `#!/bin/sh
    echo "$*" >>"$0.log"
    case $* in snapshots*) echo '${JSON.stringify(snapshots)}' ;; *manifests1*--no-lock*) exit 1 ;; *) echo "$*" ;; esac`;
  const program = join(folder, 'restic');
  writeFileSync(program, script, { mode: 0o755 });
  const store = new ResticStore(folder, { ...env(), PERDURE_RESTIC: program });
  const reads = () =>
    readFileSync(`${program}.log`, 'utf8')
      .match(/backup\d/g)
      .sort();
  expect(await text(store.read(names[0], 'backup.yaml'))).toContain('backup0');
  await expect.poll(reads).toContain('backup1');
  expect(await text(store.read(names[1], 'backup.yaml'))).toContain('backup1');
  expect(reads()).toEqual(['backup0', 'backup1']);
  expect(await text(store.read(names[0], 'manifests.yaml'))).toContain('--no-lock');
  expect(await text(store.read(names[1], 'manifests.yaml'))).not.toContain('--no-lock');
});
