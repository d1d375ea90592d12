import { expect, it } from 'vitest';
import { zookeeper } from './profile.ts';
import { answerOf } from './testing/answer.ts';

const off = () => Promise.reject(new Error('connection refused'));
const reportOf = async (exec, http = off) =>
  (await zookeeper.driver.observe({ members: [{ name: 'zk' }], exec, http })).zk;

it.each([{ inZnode: 5 }, { inFile: 5 }])('counts the larger number of voters with %j', async (changes) => {
  expect(await reportOf(async () => answerOf(changes))).toMatchObject({ voters: 5, term: 1, received: 9 });
});

it('reports no role without the number of voters', async () => {
  expect(await reportOf(async () => answerOf({ inZnode: 0 }))).toEqual({ silent: expect.any(String) });
});

it('falls back on the AdminServer', async () => {
  const monitor = { version: '3.8.0-x, built on 2024-12-29 17:54 UTC', server_state: 'leader', quorum_size: 3 };
  expect(await reportOf(off, async () => monitor)).toMatchObject({ role: 'leader', version: '3.8.0', voters: 3 });
});
