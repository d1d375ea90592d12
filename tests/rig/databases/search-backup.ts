import { join } from 'node:path';
import { expect } from 'vitest';
import { readManifests } from '../database.ts';
import { certificate, elasticsearchImage, opensearchImage } from '../images/search-releases.ts';
import { root } from '../paths.ts';
import type { BackupTrial, Source } from '../trials/backup-trial.ts';
import { adapterOf } from '../writer.ts';

const ANNOTATION = 'perdure.dev/snapshot-repository';
const api = (source: Source, ...request: unknown[]) => source.writer.call('api', ...request);
const register = (source: Source, name: string, location: string) =>
  api(source, 'PUT', `_snapshot/${name}`, { type: 'fs', settings: { location, shard_path_type: 'FIXED' } });

/** The example of Elasticsearch, with a shared claim in `path.repo`. */
function manifestsOf(profile: string, image: string, replicas: number) {
  const example = [certificate(), join(root, 'examples/elasticsearch/elasticsearch.yaml')].flatMap(readManifests);
  const objects = JSON.parse(JSON.stringify(example).replaceAll('elasticsearch', profile));
  const { spec } = objects.find(({ kind }) => kind === 'StatefulSet');
  const [container] = spec.template.spec.containers;
  const settings = {
    'path.repo': '/snapshots',
    'cluster.initial_master_nodes': `${profile}-0`,
    [profile === 'opensearch' ? 'OPENSEARCH_JAVA_OPTS' : 'ES_JAVA_OPTS']: '-Xms384m -Xmx384m',
  };
  container.image = image;
  container.env = [
    ...container.env.filter(
      ({ name }) => !(name in settings) && (profile === 'elasticsearch' || !/^(xpack|E)/.test(name)),
    ),
    ...Object.entries(settings).map(([name, value]) => ({ name, value })),
  ];
  container.volumeMounts.push({ name: 'snapshots', mountPath: '/snapshots' });
  spec.replicas = replicas;
  spec.template.metadata.annotations = { 'backup.velero.io/backup-volumes-excludes': 'snapshots' };
  spec.template.spec.terminationGracePeriodSeconds = 1;
  spec.template.spec.volumes.push({ name: 'snapshots', persistentVolumeClaim: { claimName: 'snapshots' } });
  // The members share it by running on one node.
  spec.template.spec.nodeSelector = { 'topology.kubernetes.io/zone': 'a' };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  return [
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'snapshots' }, spec: claim },
    ...objects.filter(({ kind }) => kind !== 'DataPolicy'),
  ];
}

/** OpenSearch has two nodes. Elasticsearch, which starts slowly, has one, with TLS and a password. */
export function searchBackupTrial(profile: 'elasticsearch' | 'opensearch', version: string): BackupTrial {
  const [image, replicas, SCHEME] =
    profile === 'opensearch' ? [opensearchImage(version), 2, 'http'] : [elasticsearchImage(version), 1, 'https'];
  return {
    ...{ profile, version, image, folder: 'elasticsearch/backup', evidence: 'bytes' },
    manifests: () => manifestsOf(profile, image.match, replicas),
    client: {
      adapter: adapterOf('search-values'),
      packages: [],
      env: { SCHEME, SERVICE: profile, NODES: `${replicas}`, PASSWORD: 'change-me', NODE_TLS_REJECT_UNAUTHORIZED: '0' },
    },
    async litter(source) {
      const { cluster_uuid } = await api(source, 'GET', '_cluster/state/version');
      await register(source, 'perdure-temporary-killed', `/snapshots/perdure-${cluster_uuid}/killed`);
      await api(source, 'PUT', '_snapshot/perdure-temporary-killed/killed');
    },
    async leftovers(source) {
      const names = [
        ...Object.keys(await api(source, 'GET', '_snapshot')),
        ...(await source.sh('ls /snapshots')).split('\n'),
      ];
      return names.filter((name) => name.startsWith('perdure')).join();
    },
    async otherBackup(source) {
      await source.kube.ok(['annotate', `sts/${profile}`, `${ANNOTATION}=mine`]);
      await source.refuses(/mine, which is not registered/);
      await register(source, 'mine', '/snapshots/mine');
      // Either restriction would make a restore fail.
      const nodes = Object.keys((await api(source, 'GET', '_nodes')).nodes).join();
      await api(source, 'PUT', 'numbers/_settings', { 'index.routing.allocation.include._id': nodes });
      await api(source, 'PUT', '_cluster/settings', {
        persistent: { 'cluster.routing.allocation.enable': 'none' },
      });
      const { path, status } = await source.backUp();
      expect(status.inventory.notSaved).toContainEqual({
        name: 'the indices',
        reason: expect.stringContaining('repository mine'),
      });
      // The restore fails if it writes there.
      await source.sh('chmod -R a-w /snapshots/mine');
      return path;
    },
    troubles: {
      async 'is refused while the cluster is read-only'(source) {
        await source.kube.ok(['annotate', `sts/${profile}`, `${ANNOTATION}-`]);
        await api(source, 'PUT', '_cluster/settings', { transient: { 'cluster.blocks.read_only': true } });
        await source.refuses(/cluster read-only/);
        await api(source, 'PUT', '_cluster/settings', { transient: { 'cluster.blocks.read_only': null } });
      },
      async 'is refused while a shard has no primary'(source) {
        await api(source, 'PUT', 'lost?wait_for_active_shards=0', {
          settings: { 'index.routing.allocation.require._name': 'none' },
        });
        await source.refuses(/no node has shard 0 of lost/);
        await api(source, 'DELETE', 'lost');
      },
      async 'is refused if a shard fails during the snapshot'(source) {
        await api(source, 'PUT', 'damaged', { settings: { 'index.routing.allocation.require._name': `${profile}-0` } });
        await api(source, 'PUT', 'damaged/_doc/1', { n: 1 });
        await api(source, 'POST', 'damaged/_flush');
        const [{ uuid }] = await api(source, 'GET', '_cat/indices/damaged?format=json');
        await source.sh(
          `printf damage | dd bs=1 seek=200 conv=notrunc of="$(find /usr/share/${profile}/data -path '*/${uuid}/*.cfs')"`,
        );
        await source.refuses(/partial: shard 0 of damaged failed/);
      },
    },
  };
}

/** The two nodes of the OpenSearch trial as two StatefulSets: a cluster manager that holds data, and a data node. */
export function inTwoSets(objects) {
  const first = objects.find(({ kind }) => kind === 'StatefulSet');
  const second = structuredClone(first);
  second.metadata.name += '-data';
  second.spec.template.spec.containers[0].env.push({ name: 'node.roles', value: 'data' });
  for (const { metadata, spec } of [first, second]) {
    spec.replicas = 1;
    for (const labels of [spec.selector.matchLabels, spec.template.metadata.labels]) labels.set = metadata.name;
  }
  return [...objects, second];
}
