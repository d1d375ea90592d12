import { expect, it, vi } from 'vitest';
import { reportDroppedRows, reportLaterRows } from './volatile-rows.ts';

const HEAP = 'the rows of table s.heap';

it.each([
  [[], [['lost-data', `the log does not have the data of ${HEAP}`]]],
  [[{ name: HEAP }], []],
])('reports a MEMORY table after a replay, unless the backup has named it: %j', (notSaved, harms) => {
  const harm = vi.fn();
  reportLaterRows({ harm }, { status: { inventory: { notSaved } } }, { missing: [], emptied: [HEAP] });
  expect(harm.mock.calls).toEqual(harms);
});

it('reports loaded rows that the restored server has dropped', () => {
  const harm = vi.fn();
  const backup = { status: { volatile: { filled: ['unlogged table a', 'unlogged table b'] } } };
  reportDroppedRows({ harm }, backup, { volatile: ['unlogged table a'] });
  expect(harm.mock.calls).toEqual([
    ['lost-data', 'the restored server does not have the saved data of unlogged table b'],
  ]);
});
