import type { Database } from '../database.ts';

export const COCKROACHDB: Database = {
  name: 'CockroachDB',
  images: /^cockroach$/,
  server: /^cockroach$/,
  hasLeader: false,
  votes: true,
  storage: { data: { option: /--store[= ](?:path=)?(\/[^\s,"']+)/g }, usualPaths: ['/cockroach'] },
  peerPorts: [26257],
};
