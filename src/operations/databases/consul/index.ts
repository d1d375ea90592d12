import type { Database } from '../database.ts';
import { fileKey, option } from '../patterns.ts';

export const CONSUL: Database = {
  name: 'Consul',
  images: /^consul$/,
  server: /^consul$/,
  hasLeader: true,
  votes: true,
  storage: {
    data: { option: option('--?data-dir'), file: fileKey('data_dir') },
    usualPaths: ['/consul/data'],
    configPaths: ['/consul/config'],
  },
  peerPorts: [8300, 8301],
  stopsQuickly: true,
};
