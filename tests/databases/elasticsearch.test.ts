import { join } from 'node:path';
import { searchTrial } from '../rig/databases/search.ts';
import { certificate, ELASTICSEARCH, elasticsearchImage } from '../rig/images/search-releases.ts';
import { root } from '../rig/paths.ts';
import { describeTrial } from '../rig/trials/trial.ts';

const VERSION = '8.19.4';
const image = elasticsearchImage(VERSION);

describeTrial({
  ...searchTrial('elasticsearch', 'curl -k -u "elastic:$ELASTIC_PASSWORD" https://localhost:9200').trial,
  profile: 'elasticsearch',
  images: [image],
  manifests: image === null ? [] : [certificate(), join(root, 'examples/elasticsearch/elasticsearch.yaml')],
  version: VERSION,
  alsoTested: ['tls', 'authentication'],
  olderImage: `${ELASTICSEARCH}:8.19.3`,
  client: {
    adapter: join(import.meta.dirname, '../rig/writers/clients/search.mjs'),
    packages: ['@elastic/elasticsearch@8.19.1'],
    env: { DRIVER: '@elastic/elasticsearch', NODE: 'https://elasticsearch:9200', PASSWORD: 'change-me' },
  },
});
