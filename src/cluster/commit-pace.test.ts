import { expect, it } from 'vitest';
import { commitPace } from './commit-pace.ts';

/** When each commit begins, if one is asked for at 0 and turns take 6 ms. */
function commits(mayLinger: (now: number) => boolean): number[] {
  const turns: (() => void)[] = [];
  const begun: number[] = [];
  let now = 0;
  const schedule = commitPace({
    monotonic: () => now,
    afterTurn: (callback) => turns.push(callback),
    mayLinger: () => mayLinger(now),
  });
  schedule(() => begun.push(now));
  for (now = 6; now < 100; now += 6) turns.shift()?.();
  return begun;
}

it('commits at the end of the turn when somebody waits', () => {
  expect(commits(() => false)).toEqual([6]);
});

it('stops lingering in the turn in which somebody begins to wait', () => {
  expect(commits((now) => now < 10)).toEqual([12]);
});

it('commits though the work never ends', () => {
  expect(commits(() => true)).toEqual([24]);
});
