import { expect, it } from 'vitest';
import { retentionWarnings, WAITS_FOR_RESTORE } from './messages.ts';

it('puts a doubt about the new backup before a running restore, which is none', () => {
  const suspended = { reason: 'RestoreRunning', message: 'a restore is reading the store' };
  const backups = [{ name: 'db-1', change: { message: 'it has shrunk' } }];
  expect(retentionWarnings({ suspended, backups })).toEqual([
    expect.stringContaining('it has shrunk'),
    expect.stringContaining(WAITS_FOR_RESTORE),
  ]);
});
