import { expect, it, vi } from 'vitest';
import { contextOf } from '../../base/context.ts';
import { CommandFailed } from '../../workload/transfer/transfer.ts';
import { sendFiles } from './input.ts';

it.each([
  ['zstd', 100, true, 'zstd -qdc'],
  ['zstd', 1000, false, undefined],
  ['gzip', 1000, true, 'gzip -dc'],
  ['gzip', 100, true, undefined],
  ['gzip', undefined, true, undefined],
  [undefined, 100, true, undefined],
])('100 bytes of %s from %s, program in the image: %s, have the filter %s', async (compression, bytes, has, filter) => {
  const member = { run: vi.fn(), text: async () => (has ? 'works' : Promise.reject(new CommandFailed('not found'))) };
  const backup = { spec: { formatVersion: 3, compression } };
  const stored = { backup, decrypted: () => ['compressed'], data: () => ['plain'] };
  const source = bytes && { bytes };
  await sendFiles(contextOf({}), { member }, [{ of: stored, file: { bytes: 100, source } }]);
  const { input, ...rest } = member.run.mock.lastCall[2];
  expect(rest).toEqual({ source, filter });
  expect((await input.next()).value).toBe(filter ? 'compressed' : 'plain');
});
