import type { Database } from '../database.ts';
import { fileKey, option } from '../patterns.ts';
import { elasticsearch } from './profile.ts';

export const ELASTICSEARCH: Database = {
  name: 'Elasticsearch',
  images: /^(elasticsearch|elasticsearch-oss)$/,
  server: /^(elasticsearch|eswrapper)$/,
  hasLeader: false,
  votes: true,
  role(_container, settings) {
    const roles = /(?:^|_)node[._]roles(?:=|: *\[)(.*)/im.exec(settings)?.[1];
    if (roles === undefined) return { votes: !/^node[._]master\W+false/im.test(settings) };
    return { votes: /master|cluster_manager/.test(roles), storesData: /master|cluster_manager|data/.test(roles) };
  },
  storage: {
    data: {
      option: option(String.raw`-E ?path\.data`),
      variables: ['path.data', 'ES_SETTING_PATH_DATA'],
      file: fileKey(String.raw`path\.data|path:\s+data`),
    },
    usualPaths: ['/usr/share/elasticsearch/data'],
    configPaths: ['/usr/share/elasticsearch/config/elasticsearch.yml'],
    optional: true,
  },
  knownImage: ({ registry, tag }) => ({
    repository: registry === '' ? 'elasticsearch' : 'elasticsearch/elasticsearch',
    data: '/usr/share/elasticsearch/data',
    ...(Number.parseInt(tag, 10) >= 8 && { user: 'non-root' }),
  }),
  peerPorts: [9300],
  quorumProbes: /_cluster\/health(?!\S*local=true)/,
  noAuthentication: /^xpack\.security\.enabled=false$/,
  profile: elasticsearch,
};
