import { expect, test } from 'vitest';
import { VirtualClock } from '../time/virtual-clock.ts';
import { Database } from './database.ts';
import { DIALECTS } from './dialects.ts';

test('a pod that was forgotten by force, and starts again, takes no data from the one that followed it', () => {
  const clock = new VirtualClock();
  const wanted = { versionOf: () => 1, isKnown: (_member, uid) => uid === 'new', replicas: () => 1, recordEvent() {} };
  const database = new Database('db', DIALECTS[0], clock, wanted);
  const happens = (kind, podUid) =>
    kind === 'started' ? database.started('db-0', podUid) : database.ended('db-0', podUid);
  happens('started', 'old');
  happens('started', 'new');
  happens('exited', 'old');
  happens('started', 'old');
  happens('exited', 'old');
  expect(database.runsAs('db-0', 'new')).toBe(true);
  happens('exited', 'new');
  happens('started', 'old');
  expect(database.runsAs('db-0', 'old'), 'nobody else has them open').toBe(true);
});
