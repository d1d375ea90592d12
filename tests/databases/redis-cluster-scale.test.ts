import { fromConda } from '../rig/images/releases.ts';
import { describeScaling } from '../rig/trials/scale-trial.ts';
import { imageOf } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { adapterOf } from '../rig/writer.ts';

const cli = (t: TrialSet, pod: string, ...words: string[]) => t.exec(pod, ['valkey-cli', ...words]);
const names = async (t: TrialSet): Promise<string[]> => (await t.pods()).map(({ metadata }) => metadata.name);
const FILL = `seq 20000 | sed 's/.*/SET ballast:& ${'x'.repeat(200)}/' | valkey-cli -h $POD_IP --pipe >/dev/null 2>&1 || :`;

async function masters(t: TrialSet) {
  const roles = await Promise.all((await names(t)).map(async (pod) => [pod, await cli(t, pod, 'ROLE')]));
  return roles.filter(([, role]) => role.startsWith('master')).map(([pod]) => pod);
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
  hasQuorum: async (t) => /cluster_state:ok/.test(await cli(t, 'redis-cluster-0', 'CLUSTER', 'INFO')),
});
