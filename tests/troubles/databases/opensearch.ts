import { searchBackupTrial } from '../../rig/databases/search-backup.ts';
import { retry, until } from '../../rig/waiting.ts';
import { adapterOf } from '../../rig/writer.ts';
import type { Stage } from '../stage.ts';
import type { Subject } from '../subject.ts';
import { fullDisk, hangingMember, markOf, SOLE, splitAll, swapVolume } from './common.ts';

const trial = () => searchBackupTrial('opensearch', '3.5.0');
const hostOf = (ordinal: number) => `opensearch-${ordinal}.opensearch-nodes`;
const api = (s: Stage, ...request: unknown[]) => retry(`${request}`, () => s.writer.call('api', ...request));
const configure = (s: Stage, persistent: object) => api(s, 'PUT', '_cluster/settings', { persistent });
const hasNodes = (s: Stage, count: number) => api(s, 'GET', `_cluster/health?wait_for_nodes=${count}&timeout=5s`);
const create = (s: Stage, alias: string, replicas: number) =>
  s.writer.call('api', 'PUT', `${alias}-1?wait_for_active_shards=0`, {
    settings: { number_of_replicas: replicas },
    aliases: { [alias]: {} },
    mappings: { properties: { mark: { type: 'binary', doc_values: true } } },
  });

/** Three nodes with all roles. Elasticsearch has the same backup driver. */
export const opensearch: Subject = {
  name: 'opensearch',
  example: () => trial().manifests(),
  sets: { opensearch: 3 },
  image: 'opensearchproject/opensearch:3.5.0',
  install: () => [trial().image],
  slow: true,
  actions: ['backup'],
  client: { adapter: adapterOf('search-marked'), packages: [], env: { HOSTS: [0, 1, 2].map(hostOf).join() } },
  inBackup: markOf,
  prepare: (s) => hasNodes(s, 3).then(() => create(s, 'numbers', 2)),
  leader: async (s) => (await api(s, 'GET', '_cat/cluster_manager?format=json'))[0].node,
  async replicates(s) {
    await api(s, 'POST', '_cluster/reroute?retry_failed=true');
    return (await hasNodes(s, 3)).status === 'green';
  },
  troubles: {
    async 'stopped-link'(s, { leader, replica, last }) {
      await s.faults.partition(replica, [leader, last]);
      await hasNodes(s, 2);
      return {};
    },
    // The node rejoins, but its stale copy of the shard is not recovered.
    async 'far-behind'(s, { replica }) {
      await configure(s, { 'cluster.routing.allocation.enable': 'primaries' });
      await s.faults.restart(replica);
      await hasNodes(s, 3);
      return { repair: () => configure(s, { 'cluster.routing.allocation.enable': null }) };
    },
    async 'read-only'(s) {
      await configure(s, { 'cluster.blocks.read_only': true });
      return { writes: 'refused', unreadable: true, repair: () => configure(s, { 'cluster.blocks.read_only': null }) };
    },
    'hanging-member': hangingMember,
    'no-leader': splitAll,
    async 'empty-replica'(s, { replica }) {
      await configure(s, { 'cluster.routing.allocation.enable': 'primaries' });
      await s.faults.restart(replica, 'rm -r nodes/0/indices');
      await hasNodes(s, 3);
      return { repair: () => configure(s, { 'cluster.routing.allocation.enable': null }) };
    },
    // The only initial master node founds a new, empty cluster when it loses its volume.
    async 'foreign-member'(s) {
      const repair = await swapVolume(s, 'opensearch-0');
      const uuidOn = async (n: number) => (await api(s, 'GET', '_cluster/state/version', null, hostOf(n))).cluster_uuid;
      await until('there are two clusters', async () => (await uuidOn(0)) !== (await uuidOn(1)));
      return { member: 'opensearch-0', repair, backupRefusal: /not in the same cluster/ };
    },
    // The fault also fills the repository's volume. The cluster manager may step down before the snapshot fails.
    'full-disk': async (s, cast) => ({
      ...(await fullDisk(s, cast)),
      backupRefusal: /No space left|cluster_manager_not_discovered/,
    }),
    async 'sole-copy'(s) {
      await create(s, 'single', 0);
      await retry('the document is written', () => s.writer.call('write', SOLE, 'single'));
      return { alsoInBackup: [SOLE], repair: () => api(s, 'DELETE', 'single-1') };
    },
    'wrong-password': 'this build has no security plugin',
    'two-leaders': 'a cluster manager needs a quorum; foreign-member has two clusters',
    'empty-leader': 'an empty node wins no election in its former cluster; in foreign-member it leads a new one',
  },
};
