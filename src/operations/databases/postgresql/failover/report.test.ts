import { expect, it } from 'vitest';
import { reportFrom } from './report.ts';

const LEADER = {
  role: 'leader',
  version: 180001,
  identity: 'ours',
  digests: [null, null],
  fsync: true,
  commandLine: [],
  mounts: ['/', '/volume/'],
  brokenFile: null,
  standbyNames: '',
  ownStandbyNames: '',
  logicalSlot: null,
  asynchronous: null,
};

const obstacleOf = (row: object, ...links: string[]) =>
  reportFrom(['/volume/data', JSON.stringify({ ...LEADER, ...row }), '', '', ...links, ''].join('\n')).obstacle?.params;

it.each([
  [130020, '13.21'],
  [130021, undefined],
  [160008, '16.9'],
  [170004, '17.5'],
  [170005, undefined],
  [180000, undefined],
])('refuses release %i only if its commits can skip the wait after a start', (version, fixedIn) => {
  expect(obstacleOf({ version })?.fixedIn).toBe(fixedIn);
});

it.each([
  ['/volume/data/pg_wal/', '/volume/wal', '/volume/data/pg_wal/'],
  ['/volume/wal/', '/volume/wal/x', '/volume/wal/x'],
  ['/other/', '/volume-2/wal', '/volume-2/wal'],
  ['/volume/data/pg_hba.conf/', '/volume/wal', undefined],
])('with a mount at %s and a link to %s, finds %s outside the volume', (mount, target, path) => {
  expect(obstacleOf({ mounts: [...LEADER.mounts, mount] }, `/volume/data\t${target}`)?.path).toBe(path);
});
