import { expect, it, vi } from 'vitest';
import { ManualClock } from './testing/manual-clock.ts';
import { tokenOfFile } from './token.ts';

it('reads the file again after a minute, once for all, and outlasts a moment without it', async () => {
  const clock = new ManualClock();
  const read = vi.fn(() => 'second\n');
  const current = tokenOfFile(clock, 'first', read);
  expect(await current()).toBe('first');
  await clock.advance(60_000);
  expect(await Promise.all([current(), current(), current('first')])).toEqual(['second', 'second', 'second']);
  expect(read).toHaveBeenCalledTimes(1);
  read.mockImplementation(() => {
    throw new Error('no such file');
  });
  await clock.advance(60_000);
  expect(await current()).toBe('second');
  await expect(current('second')).rejects.toThrow('no such file');
});
