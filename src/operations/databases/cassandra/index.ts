import type { Database } from '../database.ts';
import { fileKey } from '../patterns.ts';
import { cassandra } from './profile.ts';

export const CASSANDRA: Database = {
  name: 'Cassandra',
  images: /^(cassandra|scylla|dse-server)$/,
  server: /^(cassandra|scylla)$/,
  hasLeader: false,
  votes: false,
  storage: {
    data: { file: fileKey(String.raw`data_file_directories:\s+-`) },
    log: { file: fileKey('commitlog_directory') },
    usualPaths: ['/var/lib/cassandra', '/cassandra_data', '/var/lib/scylla'],
    configPaths: ['/etc/cassandra/cassandra.yaml'],
  },
  knownImage: () => ({
    repository: 'cassandra',
    data: '/var/lib/cassandra/data',
    log: '/var/lib/cassandra/commitlog',
    volumes: ['/var/lib/cassandra'],
    user: 'root',
  }),
  peerPorts: [7000],
  slowClients: /^(nodetool|cqlsh)$/,
  profile: cassandra,
  hasFixedPasswords: true,
};
