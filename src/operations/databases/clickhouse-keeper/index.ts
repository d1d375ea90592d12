import type { Database } from '../database.ts';

export const CLICKHOUSE_KEEPER: Database = {
  name: 'ClickHouse Keeper',
  images: /^clickhouse-keeper$/,
  server: /^clickhouse(-keeper)?$/,
  hasLeader: true,
  votes: true,
  storage: { data: {}, usualPaths: [] },
  peerPorts: [9234],
  stopsQuickly: true,
};
