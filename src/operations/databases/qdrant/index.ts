import type { Database } from '../database.ts';
import { fileKey } from '../patterns.ts';

export const QDRANT: Database = {
  name: 'Qdrant',
  images: /^qdrant$/,
  server: /^qdrant$/,
  hasLeader: false,
  votes: false,
  storage: {
    data: { variables: ['QDRANT__STORAGE__STORAGE_PATH'], file: fileKey('storage_path') },
    usualPaths: ['/qdrant/storage'],
    configPaths: ['/qdrant/config'],
  },
  peerPorts: [6335],
  stopsQuickly: true,
};
