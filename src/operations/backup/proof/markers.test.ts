import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Member } from '../../workload/transfer/member.ts';
import { createMarkers, findMarkers } from './markers.ts';

const local = { text: async ([program, ...args]) => String(execFileSync(program, args)) } as Member;

it.skipIf(process.platform !== 'linux')('finds the markers of start scripts, and recreates them', async () => {
  const root = mkdtempSync(join(tmpdir(), 'perdure-markers-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [volume, data] = [join(root, 'volume'), join(root, 'volume/db/data')];
  mkdirSync(data, { recursive: true });
  const markers = { 'db/data/.user_scripts_initialized': '', 'db/seed.done': '2026-01-15\n', '.first-run': '' };
  const others = {
    '../.initialized': '',
    '.replica_initialized': '',
    '.password': 'secret',
    'export.done': 'x'.repeat(9999),
    'db/data/mongod.lock': '',
    'db/data/standby.signal': '',
  };
  for (const [name, text] of Object.entries({ ...markers, ...others })) writeFileSync(join(volume, name), text);

  const found = await findMarkers(local, {
    data: [{ name: 'data', path: data, volume: 'data' }],
    mounts: [{ name: 'data', path: volume }],
  });
  expect(found).toEqual(Object.keys(markers).map((name) => join(volume, name)));

  rmSync(found[0]);
  await createMarkers(local, found);
  expect(existsSync(found[0])).toBe(true);
  expect(readFileSync(found[1], 'utf8')).toBe('2026-01-15\n');
});
