import { expect } from 'vitest';
import { searchTrial } from '../rig/databases/search.ts';
import { opensearchImage } from '../rig/images/search-releases.ts';
import { describeFaults } from '../rig/trials/fault-trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { until } from '../rig/waiting.ts';

const SET = 'opensearch-data';
const MANAGER = 'opensearch-manager-0';
const DOCUMENTS = 2000;
const { api } = searchTrial(SET, 'curl -m 20 http://localhost:9200', MANAGER);
const SETTINGS = {
  'cluster.initial_cluster_manager_nodes': MANAGER,
  OPENSEARCH_JAVA_OPTS: '-Xms256m -Xmx256m',
};
const FILL = `head -c ${DOCUMENTS * 6000} /dev/urandom | base64 -w 8000 | sed 's/.*/{"index":{}}\\n{"text":"&"}/' |
  curl -sS --fail -o /dev/null -H Content-Type:application/json --data-binary @- 'http://localhost:9200/numbers/_bulk?refresh'`;

const shards = (t: TrialSet) => api(t, 'GET', '_cat/shards/numbers?format=json&h=shard,node,state');

describeFaults({
  profile: 'opensearch',
  set: SET,
  images: [opensearchImage('3.5.0')],
  adapt({ kind, spec }) {
    if (kind === 'DataPolicy') spec.observeSeconds = 5;
    if (kind !== 'StatefulSet') return;
    spec.replicas = 1;
    const { env } = spec.template.spec.containers[0];
    for (const each of env.filter(({ name }) => name in SETTINGS)) each.value = SETTINGS[each.name];
    env.push({ name: 'cluster.fault_detection.follower_check.timeout', value: '4s' });
  },
  sizes: [1, 2],
  members: 3,
  directions: ['down'],
  // Without replicas, each moving shard is the only copy.
  async prepare(t) {
    await until('the data node has joined', async () => (await api(t, 'GET', '_cluster/health')).number_of_data_nodes);
    const settings = { number_of_shards: 12, number_of_replicas: 0 };
    await api(t, 'PUT', 'numbers', { settings, mappings: { enabled: false } });
    await t.sh(`${SET}-0`, FILL);
    await api(t, 'POST', '_flush');
  },
  async before(t, direction) {
    const hasShare = async () => (await shards(t)).filter(({ node }) => node === `${SET}-1`).length >= 5;
    if (direction === 'down') await until('the new node has its shards', hasShare);
    const persistent = {
      'indices.recovery.max_bytes_per_sec': direction === 'down' ? '50kb' : null,
      'cluster.routing.allocation.node_concurrent_recoveries': 1,
    };
    await api(t, 'PUT', '_cluster/settings', { persistent });
  },
  async moving(t) {
    const all = await shards(t);
    const copy = all.find(({ state, node }) => state === 'RELOCATING' && node.startsWith(`${SET}-1`));
    const isServed = all.every(({ state }) => state === 'STARTED' || state === 'RELOCATING');
    return isServed && copy ? { from: `${SET}-1`, to: `${SET}-0`, what: copy.shard } : undefined;
  },
  hasLanded: async (t, { to, what }) => (await shards(t)).some(({ shard, node }) => shard === what && node === to),
  hasNoticed: async (t) => (await api(t, 'GET', '_cluster/health')).number_of_data_nodes < 2,
  async expectData(t) {
    expect(await api(t, 'GET', 'numbers/_count')).toMatchObject({ count: DOCUMENTS, _shards: { successful: 12 } });
  },
});
