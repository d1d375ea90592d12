import { join } from 'node:path';
import { expect } from 'vitest';
import { searchTrial } from '../rig/databases/search.ts';
import { opensearchImage } from '../rig/images/search-releases.ts';
import { describeTrial } from '../rig/trials/trial.ts';

const VERSION = '3.5.0';
const { trial, expectNothingLeftBehind } = searchTrial('opensearch-data', 'curl http://localhost:9200');

describeTrial({
  ...trial,
  profile: 'opensearch',
  images: [opensearchImage(VERSION)],
  version: VERSION,
  olderImage: 'opensearchproject/opensearch:3.4.0',
  client: {
    adapter: join(import.meta.dirname, '../rig/writers/clients/search.mjs'),
    packages: ['@opensearch-project/opensearch@3.5.1'],
    env: { DRIVER: '@opensearch-project/opensearch', NODE: 'http://opensearch:9200' },
  },
  extra: {
    ...trial.extra,
    async 'shrinks to two cluster managers, and moves their one vote to restart its holder'(t) {
      await t.scale(2, 'opensearch-manager');
      await t.settled();
      const { name, voters } = (await t.facts()).members.find(({ role }) => role === 'leader');
      expect(voters).toBe(1);
      await t.kube.ok([
        'drain',
        (await t.kube.json(['get', 'pod', name])).spec.nodeName,
        `--pod-selector=statefulset.kubernetes.io/pod-name=${name}`,
      ]);
      expect((await t.facts()).members.filter(({ role }) => role === 'leader')).toHaveLength(1);
      await t.kube.ok(['uncordon', '--selector=kubernetes.io/hostname']);
      await t.settled();
      await expectNothingLeftBehind(t);
    },
  },
});
