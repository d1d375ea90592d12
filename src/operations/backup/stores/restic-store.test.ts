import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { ResticStore } from './restic-store.ts';

it.skipIf(spawnSync('restic', ['version']).status !== 0)(
  'trusts neither its cache nor an incomplete listing',
  { timeout: 120_000 },
  async ({ onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), 'perdure-restic-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const env = { PATH: process.env.PATH, RESTIC_PASSWORD: 'test', RESTIC_CACHE_DIR: join(folder, 'cache') };
    const open = () => new ResticStore(join(folder, 'repository'), env);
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
    await expect(open().remove('db', ['data'])).rejects.toThrow('could not list every snapshot');
  },
);
