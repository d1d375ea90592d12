import { expect, it } from 'vitest';
import { container, pod, set } from '../../base/testing/objects.ts';
import { assessData } from '../../members/assess.ts';
import { withStrangers } from './strangers.ts';

const server = (more = {}) => container({ image: 'postgres:16', command: [], args: [], ports: [], ...more });
const labels = { app: 'web' };

it.each([
  ['another leader', server(), 'leader', ['ServiceReachesOtherData']],
  ['a server that does not answer', server(), null, ['ServiceReachesUnknownData']],
  ['a replica', server(), 'follower', []],
  ['a pooler', server({ image: 'pgbouncer:1' }), 'leader', []],
  ['a client with the same image', server({ command: ['sleep', 'infinity'] }), null, []],
])('judges a database whose Service also selects %s', async (_, its, role, expected) => {
  const pods = [server(), its].map((each, ordinal) =>
    pod(ordinal, { metadata: { labels }, spec: { containers: [each] } }),
  );
  const services = [{ metadata: { name: 'web' }, spec: { selector: labels } }];
  const database = {
    client: { list: async ({ resource }) => ({ items: resource === 'services' ? services : pods }) },
    roleOf: async () => role,
  };
  const facts = { set: set({ spec: { template: { spec: { containers: [server()] } } } }), namespace: 'shop' };
  const target = { pods: [pods[0]], snapshot: { facts, profile: { name: 'postgresql' } } };
  const leader = { name: 'web-0', role: 'leader', term: 1, received: 1, applied: 1 };
  const data = await withStrangers(database, target, { votes: false, members: [leader] });
  expect(assessData(data).problems.map(({ why }) => why.reason)).toEqual(expected);
});
