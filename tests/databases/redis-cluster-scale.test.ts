import { expect } from 'vitest';
import { fromConda } from '../rig/images/releases.ts';
import { describeScaling } from '../rig/trials/scale-trial.ts';
import { imageOf } from '../rig/trials/trial.ts';
import { PATIENCE_MS, type TrialSet } from '../rig/trials/trial-set.ts';
import { adapterOf } from '../rig/writer.ts';

const cli = (t: TrialSet, pod: string, ...words: string[]) => t.exec(pod, ['valkey-cli', ...words]);
const names = async (t: TrialSet): Promise<string[]> => (await t.pods()).map(({ metadata }) => metadata.name);
const FILL = `seq 20000 | sed 's/.*/SET ballast:& ${'x'.repeat(200)}/' | valkey-cli -h $POD_IP --pipe >/dev/null 2>&1 || :`;

async function masters(t: TrialSet) {
  const roles = await Promise.all((await names(t)).map(async (pod) => [pod, await cli(t, pod, 'ROLE')]));
  return roles.filter(([, role]) => role.startsWith('master')).map(([pod]) => pod);
}

const LIBRARY = "#!lua name=shop\nredis.register_function('answer', function() return 42 end)";
/** Fills the master's lowest slot, which moves first, with 12 MB. The names need quoting. */
const FILL_ONE_SLOT = String.raw`local tag = 0
while redis.call('CLUSTER', 'KEYSLOT', tag) ~= tonumber(ARGV[1]) do tag = tag + 1 end
for n = 1, 120 do redis.call('SET', '{' .. tag .. '} "\n\255' .. n, string.rep('x', 100000)) end`;

async function keepsUnevenSlots(t: TrialSet) {
  const before = await masters(t);
  const set = (pod: string, limit: string) =>
    cli(t, pod, 'CONFIG', 'SET', 'maxmemory', limit, 'maxmemory-policy', 'allkeys-lru');
  for (const pod of before) {
    const [, lowest] = /myself.* connected (\d+)/.exec(await cli(t, pod, 'CLUSTER', 'NODES'));
    expect(await cli(t, pod, 'EVAL', FILL_ONE_SLOT, '0', lowest)).not.toContain('ERR');
    await cli(t, pod, 'FUNCTION', 'LOAD', LIBRARY);
    await cli(t, pod, 'ACL', 'SETUSER', 'app');
  }
  const holds = (text: string) =>
    expect.poll(async () => (await t.status()).message, { timeout: PATIENCE_MS, interval: 1000 }).toContain(text);
  const added = [10, 11].map((ordinal) => `redis-cluster-${ordinal}`);
  await t.scale(12);
  await holds('lacks the ACL users app');
  for (const pod of added) await set(pod, '40mb');
  for (const pod of added) await cli(t, pod, 'ACL', 'SETUSER', 'app');
  await holds('within its maxmemory');
  for (const pod of added) expect(await cli(t, pod, 'INFO', 'stats')).toMatch(/^evicted_keys:0\b/m);
  for (const pod of added) await set(pod, '0');
  await t.settled();
  const [master] = (await masters(t)).filter((pod) => added.includes(pod));
  expect(await cli(t, master, 'FCALL', 'answer', '0')).toContain('42');
  expect(await t.writer.lost()).toEqual([]);
}

describeScaling({
  profile: 'redis-cluster',
  images: [imageOf('valkey/valkey:9.1.0', fromConda('valkey-server=9.1.0', 'valkey-server'))],
  client: {
    adapter: adapterOf('redis'),
    packages: ['ioredis@5.8.2'],
    env: { CLUSTER: 'redis-cluster', PASSWORD: 'change-me' },
  },
  async prepare(t) {
    await t.kube.ok(['wait', '--for=condition=Complete', 'job/redis-cluster-create', '--timeout=200s']);
    // Each master takes the keys of its own slots, and rejects the others.
    for (const pod of await masters(t)) await t.sh(pod, FILL);
  },
  // Three and five shards, each with a replica.
  sizes: [6, 10],
  async members(t) {
    const lines = (await cli(t, 'redis-cluster-0', 'CLUSTER', 'NODES')).split('\n');
    const pods = await t.pods();
    const inShard = lines.filter((line) => / connected \d|slave/.test(line));
    return inShard.map(
      (line) => pods.find(({ status }) => line.includes(` ${status.podIP}:`))?.metadata.name ?? 'redis-cluster-?',
    );
  },
  loads: async (t) => Promise.all((await masters(t)).map(async (pod) => Number(await cli(t, pod, 'DBSIZE')))),
  extra: { 'gives a new shard the functions, and no slot that it would have to evict keys for': keepsUnevenSlots },
  hasQuorum: async (t) => /cluster_state:ok/.test(await cli(t, 'redis-cluster-0', 'CLUSTER', 'INFO')),
});
