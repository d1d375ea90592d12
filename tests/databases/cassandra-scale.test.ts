import { cassandraRelease, LEAN_JVM } from '../rig/images/cassandra/release.ts';
import { describeScaling } from '../rig/trials/scale-trial.ts';
import { imageOf } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { adapterOf } from '../rig/writer.ts';

const SET = 'cassandra-a';
/** A compaction drops the rows that were written twice, and keeps those that only a cleanup drops. */
const BALLAST =
  'nodetool compact shop ballast; du -ck /var/lib/cassandra/data/shop/ballast-*/*-Data.db | tail -n 1 | cut -f 1';
const names = async (t: TrialSet): Promise<string[]> => (await t.pods()).map(({ metadata }) => metadata.name);

describeScaling({
  profile: 'cassandra',
  set: SET,
  images: [imageOf('cassandra:5.0.6', cassandraRelease('5.0.8'), { env: LEAN_JVM })],
  // One rack, so that all nodes get the same share.
  adapt({ kind, metadata, data, spec }) {
    if (kind === 'DataPolicy') Object.assign(spec, { observeSeconds: 15, connection: { timeoutSeconds: 180 } });
    if (kind === 'ConfigMap')
      Object.assign(data, { CASSANDRA_SEEDS: `${SET}-0.cassandra`, CASSANDRA_NUM_TOKENS: '64' });
    if (kind === 'StatefulSet') spec.replicas = metadata.name === SET ? 3 : 0;
  },
  client: { adapter: adapterOf('cassandra'), packages: ['cassandra-driver@4.8.0'], env: { HOSTS: 'cassandra' } },
  sizes: [3, 5],
  async members(t) {
    const [ring, pods] = [await t.sh(`${SET}-0`, 'nodetool status'), await t.pods()];
    const addresses = [...ring.matchAll(/^[UD][NLJM]\s+(\S+)/gm)].map(([, address]) => address);
    return addresses.map((address) => pods.find(({ status }) => status.podIP === address)?.metadata.name ?? `${SET}-?`);
  },
  hasQuorum: (t) => t.writer.call('hasQuorum'),
  loads: async (t) =>
    Promise.all((await names(t)).map(async (pod) => Number(await t.sh(pod, `nodetool flush shop; ${BALLAST}`)))),
});
