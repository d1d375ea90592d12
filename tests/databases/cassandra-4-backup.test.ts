// Cassandra 4, in two racks with a StatefulSet each.
import { dirname } from 'node:path';
import { expect } from 'vitest';
import { cassandraBackupTrial } from '../rig/databases/cassandra-backup.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';
import { restoresAllSets } from '../rig/trials/joint-backup.ts';

const VERSION = '4.1.10';
const trial = cassandraBackupTrial(VERSION);

function manifests() {
  const [service, config, set] = trial.manifests();
  config.data.CASSANDRA_SEEDS += ',cassandra-b-0.cassandra';
  set.metadata.labels = { 'app.kubernetes.io/instance': 'shop' };
  set.spec.replicas = 1;
  const other = JSON.parse(JSON.stringify(set).replaceAll('"a"', '"b"'));
  other.metadata.name = 'cassandra-b';
  return [service, config, set, other];
}

describeBackup({
  ...{ ...trial, manifests, variant: 'backup-4', isBrief: true },
  troubles: {
    async 'has members whose facts are right'(source) {
      const [, id] = /^ID +: (\S+)/m.exec(await source.sh('nodetool info'));
      const verdicts = { healthy: { value: true }, mayLeave: { value: false } };
      expect((await source.why()).data.members[0]).toMatchObject({ id, version: VERSION, format: '4.1', ...verdicts });
    },
    async 'is one part of an application, which is restored beside its source'(source) {
      const store = dirname(source.kube.kubeconfig);
      const { path, status } = await backUp(source.kube, 'app/shop', `${store}/applications`);
      expect(status).toMatchObject({ parts: [{ workload: 'sts/cassandra' }] });
      await restoresAllSets(source, path);
    },
    async 'fails its restore test if the second rack has a damaged SSTable'(source) {
      const damage =
        'for file in /var/lib/cassandra/data/shop/peers-*/*-Data.db; do printf damaged | dd of="$file" bs=1 seek=9 conv=notrunc; done';
      await source.exec('cassandra-b-0', ['sh', '-ec', damage]);
      const { path } = await source.backUp();
      await expect(restore(source.kube, path, '--test')).rejects.toThrow(/check contents failed/);
    },
  },
});
