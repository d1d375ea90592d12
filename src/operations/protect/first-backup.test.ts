import { expect, it } from 'vitest';
import { contextOf } from '../base/context.ts';
import { firstBackup } from './first-backup.ts';

const LOG = { schedule: '* * * * *' };

async function outcome({ error, logPieces = 0, ...options }) {
  const done = { path: 's3://b/db-1' };
  const conditions = ['Current', 'Verified'].map((type) => ({ type, status: 'True' }));
  const status = { tasks: { log: { error } }, lastBackup: done, lastTest: done, conditions };
  const schedule = { metadata: {}, spec: { log: LOG }, status };
  const record = {
    spec: { ...done, test: true },
    status: { phase: 'Succeeded', logPieces, inventory: { notSaved: [] } },
  };
  const client = {
    get: async () => schedule,
    patch: async (_target, _name, _type, { spec }) => ({ ...schedule, spec: { log: spec.log ?? undefined } }),
    list: async () => ({ items: [record] }),
  };
  const { backup, gaps } = await firstBackup(contextOf({ client }), options, 'db', true);
  return [backup.state, backup.logSchedule, ...gaps.map(({ reason }) => reason)];
}

it('claims point-in-time recovery only after a replay', async () => {
  expect(await outcome({ logPieces: 1 })).toEqual(['verified', LOG.schedule]);
  expect(await outcome({})).toEqual(['verified', undefined, 'LogUnproven']);
});

it('drops a log that fails only if the user did not ask for it', async () => {
  expect(await outcome({ error: 'no' })).toEqual(['verified', undefined, 'NoLogShipping']);
  for (const asked of [{ logSchedule: LOG.schedule }, { saved: {} }])
    expect(await outcome({ error: 'no', ...asked })).toEqual(['failed', undefined, 'RunFailed']);
});

it('says why a Job has no pod', async () => {
  const status = { tasks: { backup: { active: { job: 'db-backup-1' } } } };
  const items = { events: [{ message: 'exceeded quota: tight' }] };
  const client = {
    get: async () => ({ metadata: {}, spec: {}, status }),
    list: async ({ resource }) => ({ items: items[resource] ?? [] }),
  };
  const { gaps } = await firstBackup(contextOf({ client }), { timeoutMs: 0 }, 'db', true);
  expect(gaps[0].message).toContain('exceeded quota: tight');
});

it('names a closed port of the API server when the backup has failed', async () => {
  const status = { tasks: { backup: { error: 'connect ECONNREFUSED' } } };
  const client = {
    get: async () => ({ metadata: {}, spec: { backup: {} }, status }),
    list: async (_, { fieldSelector = '' } = {}) => ({
      items: fieldSelector.endsWith('name=kubernetes,reason=FailedToListen') ? [{ message: 'ports need root' }] : [],
    }),
  };
  const { gaps } = await firstBackup(contextOf({ client }), {}, 'db', true);
  expect(gaps).toMatchObject([{ reason: 'RunFailed' }, { message: expect.stringContaining('ports need root') }]);
});

it('waits for a run that is catching up with a late log', async () => {
  const conditions = [{ type: 'Current', status: 'False', reason: 'LogLate' }];
  const status = { tasks: { log: { active: { job: 'db-log-3' } } }, conditions };
  const client = { get: async () => ({ metadata: {}, spec: { log: LOG }, status }), list: async () => ({ items: [] }) };
  const { gaps } = await firstBackup(contextOf({ client }), { timeoutMs: 0 }, 'db', true);
  expect(gaps).toMatchObject([{ reason: 'BackupUnfinished', message: expect.stringContaining('db-log-3') }]);
});
