import type { Database } from '../database.ts';

export const CLICKHOUSE: Database = {
  name: 'ClickHouse',
  images: /^(clickhouse|clickhouse-server)$/,
  server: /^clickhouse(-server)?$/,
  hasLeader: false,
  votes: false,
  storage: { data: {}, usualPaths: ['/var/lib/clickhouse'] },
};
