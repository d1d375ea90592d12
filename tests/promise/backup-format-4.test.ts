import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { buffer, json } from 'node:stream/consumers';
import { beforeAll, expect, it } from 'vitest';
import { driverFile } from '../../src/operations/backup/description.ts';
import { openBackup } from '../../src/operations/backup/stored.ts';
import { openStore } from '../../src/operations/backup/stores/index.ts';
import { isOwnFile } from '../../src/operations/backup/stores/store.ts';
import { clusterBackup } from '../../src/operations/databases/redis/backup/cluster.ts';
import { listBackups } from '../../src/operations/index.ts';

let home: string;

beforeAll(() => {
  home = mkdtempSync(join(tmpdir(), 'perdure-format-4-'));
  execFileSync('tar', ['-xJf', join(import.meta.dirname, 'backup-format-4/store.tar.xz'), '-C', home]);
  return () => rmSync(home, { recursive: true });
});

it.each(['plain', 'encrypted'])('loads each shard of %s with its slots', async (name) => {
  const [{ path, state }] = await listBackups(join(home, name));
  expect([state, readdirSync(path).every(isOwnFile)]).toEqual(['Stored', true]);
  const keyFile = name === 'encrypted' ? join(import.meta.dirname, 'backup-format-1/test-key.txt') : undefined;
  const stored = await openBackup(await openStore(join(home, name)), basename(path), keyFile);
  const [index, members, loaded] = [await json(stored.data()), ['db-0', 'db-1', 'db-2'], []];
  async function feed(wanted: string) {
    const rdb = await buffer(stored.data(stored.backup.status.files.find(({ file }) => file === driverFile(wanted))));
    loaded.push(/\{[abc]\}5000/.exec(rdb.toString('latin1'))[0]);
  }
  const text = async (_, { nodes }) => loaded.push(/connected (.*)/.exec(nodes)[1]);
  for (const member of members) await clusterBackup.driver.load({ index, member, members, token: 't', feed, text });
  expect(loaded).toEqual(['{b}5000', '0-5460', '{c}5000', '5461-10922', '{a}5000', '10923-16383']);
});
