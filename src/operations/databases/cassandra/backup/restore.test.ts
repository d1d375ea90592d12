import { expect, it, vi } from 'vitest';
import { count } from './restore.ts';

it('fails a test on a corrupt SSTable, and leaves a real restore unverified', async () => {
  const access = {
    members: ['db-0'],
    index: { nodes: [{ tables: ['shop.orders'] }] },
    harm: vi.fn(),
    text: async (_, command) =>
      command.includes('verify')
        ? Promise.reject(new Error('Corrupted SSTable'))
        : 'Keyspace: shop\nTable: orders\nSSTable count: 1',
  };
  await expect(count({ ...access, isTest: true })).rejects.toThrow('Corrupted');
  expect(await count(access)).toEqual([['shop.orders on node 0', '-', '0', 'unread']]);
  expect(access.harm).toHaveBeenCalledWith('lost-data', expect.stringContaining('Corrupted'));
});
