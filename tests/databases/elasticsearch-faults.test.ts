import { join } from 'node:path';
import { searchFaults } from '../rig/databases/search-faults.ts';
import { certificate, elasticsearchImage } from '../rig/images/search-releases.ts';
import { root } from '../rig/paths.ts';
import { describeFaults } from '../rig/trials/fault-trial.ts';

const MANAGER = 'elasticsearch-0';
const image = elasticsearchImage('8.19.4');

describeFaults({
  profile: 'elasticsearch',
  images: [image],
  manifests: image === null ? [] : [certificate(), join(root, 'examples/elasticsearch/elasticsearch.yaml')],
  ...searchFaults({
    set: 'elasticsearch',
    manager: MANAGER,
    curl: 'curl -m 60 -k -u "elastic:$ELASTIC_PASSWORD" https://localhost:9200',
    env: {
      'cluster.initial_master_nodes': MANAGER,
      'cluster.fault_detection.leader_check.timeout': '2s',
      ES_JAVA_OPTS: '-Xms256m -Xmx256m',
    },
    sizes: [2, 3],
  }),
});
