import { expect, it } from 'vitest';
import { NOTHING_OBSERVED } from '../base/observed.ts';
import { World } from '../base/world.ts';
import { troubleOfSchedule } from './schedule-trouble.ts';

it('does not believe the conditions of a schedule that no operator updates', () => {
  const holdsUntil = '2026-01-15T02:00:10Z';
  const schedule = {
    metadata: { name: 'db', creationTimestamp: '2026-01-01T00:00:00Z' },
    spec: { backup: { schedule: '0 2 * * *' } },
    status: { holdsUntil, lastBackup: { holdsUntil }, conditions: [{ type: 'Current', status: 'True' }] },
  };
  const at = (time) => troubleOfSchedule(schedule, new World(NOTHING_OBSERVED, Date.parse(time)))?.reason;
  expect([at('2026-01-17T01:59:00Z'), at('2026-01-17T02:01:00Z')]).toEqual([undefined, 'ScheduleUnattended']);
});
