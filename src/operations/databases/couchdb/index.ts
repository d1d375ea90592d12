import type { Database } from '../database.ts';
import { fileKey } from '../patterns.ts';

export const COUCHDB: Database = {
  name: 'CouchDB',
  images: /^couchdb$/,
  server: /^couchdb$/,
  hasLeader: false,
  votes: false,
  storage: {
    data: { file: fileKey('database_dir') },
    usualPaths: ['/opt/couchdb/data'],
    configPaths: ['/opt/couchdb/etc'],
  },
  knownImage: () => ({
    repository: 'couchdb',
    data: 'data',
    workingDir: '/opt/couchdb',
    volumes: ['/opt/couchdb/data'],
  }),
  peerPorts: [4369, 9100],
  stopsQuickly: true,
  respondsDuringRecovery: true,
};
