import { expect, it } from 'vitest';
import { systemClock } from '../../../base/clock.ts';
import { set } from '../../base/testing/objects.ts';
import { Stranded, StrandedWatch } from './stranded.ts';

const REMOVED = 'ERROR:  requested WAL segment 000000010000000000000022 has already been removed';

it.each([
  ['asks for a removed segment', REMOVED, 0, true],
  ['advances from an archive', REMOVED, 1, false],
  ['cannot connect yet', 'could not connect to the primary server', 0, false],
])('a disconnected standby that %s', async (_, log, step, isStranded) => {
  let seconds = 0;
  const clock = Object.create(systemClock, { monotonic: { value: () => seconds * 1000 } });
  const watch = new StrandedWatch({ context: { clock, client: { logs: async () => log } } }, 'web-1');
  const link = { known: true, value: { receiving: false, applying: true } };
  const note = () =>
    watch.note({
      profile: { name: 'postgresql', images: [] },
      facts: { set: set(), namespace: 'shop' },
      data: { members: [{ name: 'web-1', role: 'follower', applied: seconds * step, link }] },
    });
  await note();
  seconds = 31;
  expect((await note().catch((error) => error)) instanceof Stranded).toBe(isStranded);
});
