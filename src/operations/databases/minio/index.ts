import type { Database } from '../database.ts';

export const MINIO: Database = {
  name: 'MinIO',
  images: /^minio$/,
  server: /^minio$/,
  hasLeader: false,
  votes: false,
  storage: { data: { option: /\bserver (\/[\w./-]+)(?=\s|$)/g }, usualPaths: [] },
  peerPorts: [9000],
  stopsQuickly: true,
  respondsDuringRecovery: true,
};
