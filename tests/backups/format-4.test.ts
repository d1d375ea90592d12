import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { canRun, KEY_FILE, Site } from '../rig/backups/site.ts';
import { fromConda } from '../rig/images/releases.ts';
import { root } from '../rig/paths.ts';

const valkey = canRun && fromConda('valkey-server=9.1.0', 'valkey-server');

it.skipIf(!valkey)('restores a backup in format 4', async ({ onTestFinished }) => {
  const site = new Site();
  onTestFinished(() => site.remove());
  execFileSync('tar', ['-xJf', join(root, 'tests/promise/backup-format-4/store.tar.xz'), '-C', site.home]);
  await site.start({ 'valkey/valkey': valkey });
  const { verified } = await site.run('restore', join(site.home, 'encrypted/redis-cluster'), '--key-file', KEY_FILE);
  expect(verified).toBe(true);
  for (const key of ['{a}5000', '{b}5000', '{c}5000'])
    expect(await site.in('default').ok(['exec', 'redis-cluster-5', '--', 'valkey-cli', '-c', 'GET', key])).toBe(
      '5000\n',
    );
});
