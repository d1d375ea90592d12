import { expect, it, vi } from 'vitest';
import { reportLaterRows } from './volatile-rows.ts';

const HEAP = 'the rows of table s.heap';

it.each([
  [[], [['lost-data', `the log does not have the data of ${HEAP}`]]],
  [[{ name: HEAP }], []],
])('reports a MEMORY table after a replay, unless the backup has named it: %j', (notSaved, harms) => {
  const harm = vi.fn();
  reportLaterRows({ harm }, { status: { inventory: { notSaved } } }, { missing: [], emptied: [HEAP] });
  expect(harm.mock.calls).toEqual(harms);
});
