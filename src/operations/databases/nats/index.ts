import type { Database } from '../database.ts';
import { fileKey, option } from '../patterns.ts';

export const NATS: Database = {
  name: 'NATS',
  images: /^nats$/,
  server: /^nats-server$/,
  hasLeader: false,
  votes: true,
  needsClaims: true,
  storage: { data: { option: option('-sd|--store_dir'), file: fileKey('store_dir') }, usualPaths: [] },
  peerPorts: [6222],
};
