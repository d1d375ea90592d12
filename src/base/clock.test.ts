import { afterEach, expect, it, vi } from 'vitest';
import { isBehind, nextTurn, systemClock } from './clock.ts';

afterEach(() => vi.restoreAllMocks());

/** Each look at the time finds that it has gone on. */
function timeFlies(stepMs: number): void {
  let now = performance.now();
  vi.spyOn(performance, 'now').mockImplementation(() => {
    now += stepMs;
    return now;
  });
}

it('shares turns out: deferred work keeps its order, and what came later from outside is heard before its end', async () => {
  timeFlies(3);
  const seen: string[] = [];
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];
  const all = Promise.all(
    names.map(
      (name) =>
        new Promise<void>((resolve) => {
          systemClock.defer(() => {
            seen.push(name);
            resolve();
          });
        }),
    ),
  );
  setImmediate(() => void seen.push('outside'));
  await all;
  expect(seen.filter((name) => name !== 'outside')).toEqual(names);
  expect(seen.at(-1)).not.toBe('outside');
});

it('is behind from the turn that leaves work over until the last of it begins', async () => {
  timeFlies(1_000);
  expect(isBehind()).toBe(false);
  const look = () => new Promise((resolve) => systemClock.defer(() => resolve(isBehind())));
  expect((await Promise.all([look(), look(), look()])).slice(1)).toEqual([true, false]);
});

it('keeps nothing that could not be deferred', async () => {
  const refused = vi.spyOn(globalThis, 'setImmediate').mockImplementation(() => {
    throw new Error('not here');
  });
  expect(() => systemClock.defer(() => {})).toThrow('not here');
  refused.mockRestore();
  await new Promise<void>((resolve) => systemClock.defer(resolve));
});

it('has nobody wait in a turn that has just begun, nor where there are no turns', async () => {
  await new Promise((resolve) => setImmediate(resolve));
  await new Promise((resolve) => setImmediate(resolve));
  expect(nextTurn(systemClock)).toBeNull();
  timeFlies(1_000);
  const waiting = nextTurn(systemClock);
  expect(waiting).toBeInstanceOf(Promise);
  vi.restoreAllMocks();
  await waiting;
  const { isTurnOver: _, ...timeless } = systemClock;
  expect(nextTurn(timeless)).toBeNull();
});
