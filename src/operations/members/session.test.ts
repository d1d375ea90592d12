import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { queryDatabase, runStep } from './query.ts';

it.each([
  ['a query', (access) => queryDatabase(access, () => 0).then(JSON.stringify)],
  ['an action', (access) => runStep('drain', { member: 'db-0' }, access).catch(String)],
])('%s that fails leaves no command running', async (_, ask) => {
  const ended = [];
  async function exec(_pod, _container, command) {
    if (command.includes('failing')) throw new Error('it has failed');
    await setImmediate();
    ended.push('slow');
  }
  const both = (session) => Promise.all(['slow', 'failing'].map((name) => session.exec(session.members[0], [name])));
  const set = { metadata: { name: 'db' }, spec: { template: { spec: { containers: [{ name: 'db', image: 'db' }] } } } };
  const answer = await ask({
    sets: [{ set, pods: [{ metadata: { name: 'db-0' }, spec: set.spec.template.spec, status: {} }] }],
    profile: { name: 'db', images: ['db'], observe: [], driver: { observe: both, actions: { drain: both } } },
    transport: { exec },
  });
  expect([answer, ended]).toEqual([expect.stringContaining('it has failed'), ['slow']]);
});
