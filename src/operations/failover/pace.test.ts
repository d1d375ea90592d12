import { expect, it } from 'vitest';
import { gistOf, trendAfter } from './pace.ts';
import { leaderReport, nameOf } from './testing/surveys.ts';

/** The trend after one report in each second. */
const trendOf = (seconds, reportAt) =>
  Array.from({ length: seconds + 1 }).reduce(
    (earlier, _, second) => trendAfter(earlier, leaderReport(reportAt(second)), second * 1000),
    undefined,
  );

const WAITING = { hasWaitingCommits: true, position: 200 };
const at = (position, name = nameOf(1)) => [{ name, position }];

it.each([
  ['commits have waited for 2 s', true, 2, () => WAITING],
  ['commits have waited for 1 s', false, 1, () => WAITING],
  ['a standby advances', false, 9, (second) => ({ ...WAITING, followers: at(second) })],
  ['only an outsider advances', true, 2, (second) => ({ ...WAITING, followers: at(second, 'other') })],
  ['a standby has the whole log', false, 9, () => ({ ...WAITING, followers: at(200) })],
  ['no commit waits', false, 9, () => ({ position: 200 })],
  ["commits wait by the user's own settings", false, 9, () => ({ ...WAITING, waitsFor: [] })],
])('stalled if %s: %s', (_, expected, seconds, reportAt) => {
  expect(trendOf(seconds, reportAt).isStalled).toBe(expected);
});

it.each([
  ['for 45 s', true, 45, () => ({ followers: [] })],
  ['for 44 s', false, 44, () => ({ followers: [] })],
  ['apart from one moment', false, 60, (second) => ({ followers: second === 30 ? at(100) : [] })],
])('deserted if no standby is connected %s: %s', (_, expected, seconds, reportAt) => {
  expect(trendOf(seconds, reportAt).isDeserted).toBe(expected);
});

it('keeps its gist under load, until a standby falls behind', () => {
  const gistWithLag = (lag) =>
    gistOf(trendOf(5, (second) => ({ position: 10 * second, followers: at(10 * second - lag) })));
  expect(gistWithLag(10)).toBe(gistWithLag(0));
  expect(gistWithLag(11)).not.toBe(gistWithLag(0));
});
