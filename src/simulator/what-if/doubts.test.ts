import { expect, it } from 'vitest';
import { withDoubts } from './doubts.ts';
import { htmlReportOf } from './print/html-report.ts';

const troubles = new Map([['shop/db', { why: 'db-1 has paused its replay', held: ['db-2'] }]]);
const step = (fromMs, toMs, events = []) => ({ step: 'drain', fromMs, toMs, events, notes: [], stuck: [] });
const refusal = (subject) => ({ set: 'shop/db', kind: 'refused', subject });
const restarted = (set) => [{ set, ordinal: 2, intervals: [{ fromMs: 0 }, { fromMs: 15 }] }];

it.each([
  ['stops a member of a troubled database', [], restarted('shop/db'), ['shop/db']],
  ['refuses what the real policy allows', [refusal('db-1')], [], ['shop/db']],
  ['refuses what the real policy refuses', [refusal('db-2')], [], undefined],
  ['stops a member of another set', [], restarted('shop/web'), undefined],
])('a step that %s', (_, events, lines, unknown) => {
  const [found, drain] = withDoubts([step(0, 10), step(10, 20, events)], lines, troubles);
  expect([found.notes, drain.unknown]).toEqual([[expect.stringContaining('paused its replay')], unknown]);
});

it.each([
  [2, ['shop/db']],
  [3, undefined],
])('doubts only the start of a member that may have a stale claim, from ordinal %d', (fromOrdinal, unknown) => {
  const stale = new Map([['shop/db', { why: 'it has left', held: [], fromOrdinal }]]);
  expect(withDoubts([step(0, 10), step(10, 20)], restarted('shop/db'), stale)[1].unknown).toEqual(unknown);
});

it('points the commands of a report at its cluster', () => {
  const notes = ['db-1 was not evicted. To override once: kubectl -n shop annotate datapolicy db'];
  const report = { nodes: [], notes: [], members: [], steps: [{ ...step(0, 10), notes }], outcome: 'stuck' };
  expect(JSON.stringify(htmlReportOf(report, { kubectl: 'kubectl --context prod' }))).toContain(
    'kubectl --context prod -n shop',
  );
});
