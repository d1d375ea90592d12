import { expect, it } from 'vitest';
import { MemoryBackupStore } from '../../simulator/backup/memory-store.ts';
import { confirmSilence } from './source-silence.ts';

it('does not take an unreadable log piece for a source that is gone', async () => {
  const store = new MemoryBackupStore();
  store.files.set('log.db.u.d.1-9-0000/backup.yaml', Buffer.from('{'));
  const status = { holdsUntil: '1970-01-01T00:00:01Z', log: { database: 'd' } };
  const backup = { metadata: {}, spec: { statefulSet: 'db', uid: 'u' }, status };
  const silence = confirmSilence(
    { clock: { now: () => 9000 } },
    { store, backup },
    { time: 2000, logTime: 2000 },
    5000,
    { isServing: true },
  );
  await expect(silence).rejects.toThrow('may still be running');
});
