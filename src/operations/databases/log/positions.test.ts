import { expect, it } from 'vitest';
import { logByPositions } from './positions.ts';

const MARK = { database: 'a', time: '2026-01-01T00:00:00Z', marked: 5, position: 5, term: 1, termEnds: {}, oldest: 0 };

async function spanEndingAt(change) {
  const marks = [MARK, { ...MARK, position: 9, ...change }];
  const finish = await logByPositions({ mark: [] }).beginSpan(
    { name: 'db-0', json: async () => marks.shift() },
    async () => [],
  );
  return finish();
}

it('says why a backup that a failover or restart has interrupted has no place in the log', async () => {
  expect(await spanEndingAt({})).toMatchObject({ from: 5, to: 9 });
  await expect(spanEndingAt({ term: 2 })).rejects.toThrow('failed over');
  await expect(spanEndingAt({ started: MARK.time })).rejects.toThrow('restarted');
});
