import { expect, it } from 'vitest';
import { ACCEPTED } from '../stores/store.ts';
import { whyMayFollowLoss } from './after-loss.ts';

/** The totals of one backup a day; the last is the newest. */
function warningFor(totals: readonly (number | undefined)[], files: readonly string[] = []) {
  const all = totals.map((total, day) => ({
    backup: {
      spec: {},
      metadata: { name: `db-${day}` },
      status: { holdsUntil: `2026-01-0${day + 1}T00:00:00Z`, contents: { total } },
    },
    files,
  }));
  return whyMayFollowLoss(all.at(-1).backup, all);
}

it('names the last backup before the data shrank', () => {
  expect(warningFor([400, 500, 0, 3])).toContain('has 3 rows or keys, but db-1 has 500');
});

it('is silent if the data did not halve, is not counted, or the change was accepted', () => {
  expect([warningFor([500, 250]), warningFor([500, undefined]), warningFor([500, 0], [ACCEPTED])]).toEqual(Array(3));
});

it('counts files in a copy of volumes', () => {
  const all = [51, 1].map((entries, day) => ({
    backup: {
      spec: { method: 'volumes' },
      metadata: { name: `db-${day}` },
      status: { holdsUntil: `2026-01-0${day + 1}T00:00:00Z`, volumes: [{ entries }] },
    },
    files: [],
  }));
  expect(whyMayFollowLoss(all[1].backup, all)).toContain('has 0 files, but db-0 has 50');
});
