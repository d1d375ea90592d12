import { expect, it } from 'vitest';
import { onceQuotaAllows } from './admit.ts';

it.each([
  [2, []],
  [12, ['a quota has no room for a helper pod: exceeded quota: tight']],
])('reports a wait for a quota only if it lasts: %i rejections', async (rejections, expected) => {
  let [now, attempts] = [0, 0];
  const reasons = [];
  const setTimer = (delayMs, fire) => {
    now += delayMs;
    queueMicrotask(fire);
  };
  const context = {
    clock: { monotonic: () => now, setTimer },
    signal: new AbortController().signal,
    client: { list: async () => ({ items: [] }) },
    report: ({ reason }) => reasons.push(reason),
  };
  const request = async () => (attempts++ < rejections ? Promise.reject(new Error('exceeded quota: tight')) : 'pod');
  expect(await onceQuotaAllows(context, 'shop', { patienceMs: 40_000 }, request)).toBe('pod');
  expect(reasons).toEqual(expected);
});
