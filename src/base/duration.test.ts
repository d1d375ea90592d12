import { expect, it } from 'vitest';
import { durationMs, secondsOrDurationMs } from './duration.ts';

it.each([
  ['0', 0],
  ['250ms', 250],
  ['1.5s', 1500],
  ['1h30m', 5_400_000],
  ['30d', 2_592_000_000],
  ['1w1m', 604_860_000],
])('reads %s', (text, ms) => {
  expect(durationMs(text)).toBe(ms);
});

it.each(['', '30', '-5s', '1mo', '5 s', 's'])('rejects "%s"', (text) => {
  expect(durationMs(text)).toBeNaN();
});

it('takes a number as seconds only where that is asked for', () => {
  expect(['2.5', '1m', '1.2.3'].map(secondsOrDurationMs)).toEqual([2500, 60_000, Number.NaN]);
});
