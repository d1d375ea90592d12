import { expect, it } from 'vitest';
import { verifiesWhileLoading, wayAround } from './checksums.ts';
import { MODES, type Mode } from './mode.ts';

it('advises the latest restore that does not need a corrupt file', () => {
  const at = (minute) => `2027-01-01T00:0${minute}:00Z`;
  const base = { address: 'base', store: { address: () => 'store' }, backup: { status: { endedAt: at(2) } } };
  const pieces = [1, 3, 4].map((minute) => ({
    address: `log-${minute}`,
    backup: { status: { log: { time: at(minute) } } },
  }));
  const advice = (address) => wayAround({ address }, base, pieces);
  expect(advice('log-4')).toContain(`--at ${at(3)}`);
  expect(advice('log-3')).toMatch(/: base$/);
  expect(advice('base')).toContain('backup list store');
});

it('reads a restic backup of a database once, unless it overwrites data', () => {
  const stored = { backup: { status: { databaseFiles: {} } } };
  const isLate = (mode: Mode) => verifiesWhileLoading({ stored, target: { mode, peers: [] } });
  expect([MODES.create, MODES.swap, MODES.overwrite].map(isLate)).toEqual([true, true, false]);
});
