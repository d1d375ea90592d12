import type { Database } from '../database.ts';
import { ELASTICSEARCH } from '../elasticsearch/index.ts';
import { opensearch } from '../elasticsearch/profile.ts';

export const OPENSEARCH: Database = {
  ...ELASTICSEARCH,
  name: 'OpenSearch',
  protocol: ELASTICSEARCH.name,
  images: /^opensearch$/,
  server: /^opensearch$/,
  storage: {
    data: ELASTICSEARCH.storage.data,
    usualPaths: ['/usr/share/opensearch/data'],
    configPaths: ['/usr/share/opensearch/config/opensearch.yml'],
    optional: true,
  },
  knownImage: () => ({
    repository: 'opensearchproject/opensearch',
    data: '/usr/share/opensearch/data',
    user: 'non-root',
  }),
  noAuthentication: /^DISABLE_SECURITY_PLUGIN=true$/,
  profile: opensearch,
};
