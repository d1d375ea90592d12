import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it, vi } from 'vitest';
import { extract, listBackups } from '../../src/operations/index.ts';

const hasRestic = spawnSync('restic', ['version']).status === 0;
let home: string;

beforeAll(() => {
  home = mkdtempSync(join(tmpdir(), 'perdure-format-3-'));
  execFileSync('tar', ['-xJf', join(import.meta.dirname, 'backup-format-3/store.tar.xz'), '-C', home]);
  vi.stubEnv('RESTIC_PASSWORD', 'test');
  vi.stubEnv('RESTIC_CACHE_DIR', join(home, 'cache'));
  return () => rmSync(home, { recursive: true });
});

it.for(['volumes', 'encrypted', 'restic-archives', 'restic-snapshots'])('reads %s', async (name, { skip }) => {
  const isRestic = name.startsWith('restic');
  skip(isRestic && !hasRestic);
  const [{ path: backup, state }] = await listBackups(`${isRestic ? 'restic:' : ''}${join(home, name)}`);
  const keyFile = name === 'encrypted' ? join(import.meta.dirname, 'backup-format-1/test-key.txt') : undefined;
  const to = join(home, `${name}-out`);
  const { restored } = await extract({ backup, keyFile, member: 'files-1', path: '/data/private/key', to });
  const [, files] = JSON.parse(readFileSync(join(home, 'files.json'), 'utf8'));
  expect(state).toBe('Stored');
  expect(files['./private/key']).toContain(createHash('sha256').update(readFileSync(restored)).digest('hex'));
});

it('reads an application', async () => {
  const [{ path, state }] = await listBackups(join(home, 'application'));
  const { restored } = await extract({ backup: `${path}.deploy.web`, path: '/uploads/p', to: join(home, 'out') });
  expect([state, readFileSync(restored, 'utf8')]).toEqual(['Stored', 'picture\n']);
});
