import { searchFaults } from '../rig/databases/search-faults.ts';
import { opensearchImage } from '../rig/images/search-releases.ts';
import { describeFaults } from '../rig/trials/fault-trial.ts';

const MANAGER = 'opensearch-manager-0';

describeFaults({
  profile: 'opensearch',
  images: [opensearchImage('3.5.0')],
  ...searchFaults({
    set: 'opensearch-data',
    manager: MANAGER,
    curl: 'curl -m 60 http://localhost:9200',
    env: { 'cluster.initial_cluster_manager_nodes': MANAGER, OPENSEARCH_JAVA_OPTS: '-Xms256m -Xmx256m' },
    sizes: [1, 2],
  }),
});
