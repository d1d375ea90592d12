import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { readManifests } from '../database.ts';
import { cassandraRelease, LEAN_JVM } from '../images/cassandra/release.ts';
import { fromConda } from '../images/releases.ts';
import { root } from '../paths.ts';
import { soon } from '../soon.ts';
import type { BackupTrial } from '../trials/backup-trial.ts';
import { imageOf } from '../trials/trial.ts';
import { adapterOf } from '../writer.ts';

const QUICK_START =
  '-Dcassandra.ring_delay_ms=3000 -Dcassandra.skip_wait_for_gossip_to_settle=0 -Dcassandra.superuser_setup_delay_ms=0';

/** The first rack of the example, with two nodes, of which one is a seed. */
function manifestsOf(image: string) {
  const example = readManifests(join(root, 'examples/cassandra/cassandra.yaml'));
  const [service, config, set] = ['Service', 'ConfigMap', 'StatefulSet'].map((kind) =>
    example.find((each) => each.kind === kind),
  );
  config.data.CASSANDRA_SEEDS = 'cassandra-0.cassandra.source.svc.cluster.local';
  set.metadata.name = 'cassandra';
  set.spec.replicas = 2;
  set.spec.template.spec.terminationGracePeriodSeconds = 1;
  set.spec.template.spec.containers[0].image = image;
  return [service, config, set];
}

export function cassandraImage(version: string, options = '') {
  const entrypoint = cassandraRelease(version);
  // Cassandra 4 does not run on Java 17.
  const programs = version.startsWith('4.') ? [entrypoint, fromConda('openjdk=11', 'java')] : [entrypoint];
  if (programs.includes(null)) return null;
  const env = { JVM_EXTRA_OPTS: `${LEAN_JVM.JVM_EXTRA_OPTS} ${QUICK_START} ${options}` };
  return imageOf(`cassandra:${version}`, entrypoint, { env, path: programs.map((each) => dirname(each)) });
}

export const cassandraBackupTrial = (version: string): BackupTrial => ({
  ...{ profile: 'cassandra', folder: 'cassandra/backup', version, evidence: 'bytes' },
  image: cassandraImage(version),
  manifests: () => manifestsOf(`cassandra:${version}`),
  client: { adapter: adapterOf('cassandra-values'), packages: ['cassandra-driver@4.8.0'] },
  litter: (source) => source.sh('nodetool snapshot -t perdure-temporary-killed shop'),
  leftovers: (source) => source.sh("find /var/lib/cassandra/data -name 'perdure-*'"),
  troubles: {
    async 'reports an SSTable that the node has not loaded'(source) {
      const table = (await source.sh('ls -d /var/lib/cassandra/data/shop/*')).split('\n')[0];
      await source.sh(`echo damaged >${table}/nb-999-big-Data.db`);
      const { warnings, status } = await source.backUp();
      expect(warnings).toContainEqual(expect.stringMatching(/lacks \S+nb-999-big-Data.db on cassandra-0:/));
      expect(status.inventory.complete).toBe(false);
      await source.sh(`rm ${table}/nb-999-big-Data.db`);
    },
    async 'is refused while a node is cut off'(source) {
      await source.sh('nodetool disablegossip', 1);
      await soon(() => source.sh('nodetool status'), 120_000).toMatch(/^DN/m);
      await source.refuses(/cassandra-0 sees cassandra-1 as DN/);
    },
  },
});
