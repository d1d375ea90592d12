import { expect, it, vi } from 'vitest';
import { StatusError } from '../../../schema/status.ts';
import { queryWhole } from '../../workload/database.ts';
import { checkNotSplit } from './check-members.ts';

vi.mock('../../workload/database.ts', () => ({
  workloadOf: async () => ({ profile: {} }),
  queryWhole: vi.fn(),
  relatedSets: async () => [],
}));

const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec: { replicas: 2 } };

/** Returns the harms. Each reading of the clock is a minute later, so no demotion is awaited. */
async function checked(...roles) {
  const members = roles.map((role, at) => ({
    name: `db-${at}`,
    role,
    ...(role === null && { silent: 'timeout' }),
    ...(role === 'disconnected' && { role: 'follower', link: { known: true, value: { receiving: false } } }),
    ...(role === 'unread' && { role: 'follower', link: { known: false, why: 'denied' } }),
  }));
  vi.mocked(queryWhole).mockResolvedValue({ members });
  const harms = [];
  let minutes = 0;
  const clock = { monotonic: () => 60_000 * minutes++ };
  const context = { clock, client: { get: async () => set }, harm: (_, text) => harms.push(text) };
  await checkNotSplit({ context, target: { namespace: 'shop', set }, found: { checks: [] } });
  return harms;
}

it('accepts one leader', async () => expect(await checked('leader', 'follower')).toEqual([]));

it('fails if two members lead', () => expect(checked('leader', 'leader')).rejects.toThrow('all leaders but one'));

it.each(['disconnected', 'unread'])('is unconfirmed if the link of a follower is %s', async (link) =>
  expect(await checked('leader', link)).toEqual([expect.stringMatching(/^db-1 .* is not seen to follow/)]));

it('is unconfirmed if a member does not answer', async () =>
  expect(await checked('leader', null)).toEqual([expect.stringContaining('not known whether several lead')]));

it('is unconfirmed if the read replicas of a single member cannot be listed', async () => {
  const harms = [];
  const single = { ...set, spec: { replicas: 1 } };
  const list = () => Promise.reject(new StatusError(403, 'Forbidden', 'denied'));
  const context = { client: { get: async () => single, list }, harm: (_, text) => harms.push(text) };
  await checkNotSplit({ context, target: { namespace: 'shop', set: single } });
  expect(harms).toEqual([expect.stringContaining('may not list StatefulSets')]);
});
