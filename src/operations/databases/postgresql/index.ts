import type { Database } from '../database.ts';
import { fileKey, option } from '../patterns.ts';
import { FAMILIES } from './images.ts';
import { postgresql } from './profile.ts';
import { SYMPTOMS } from './service.ts';
import { TLS } from './tls.ts';

/**
 * Matches commands and settings which suggest that a pod clones the primary's data directory. A PostgreSQL standby must
 * start from such a clone, so replication settings alone do not create a standby.
 */
export const CLONES_PRIMARY =
  /basebackup|standby\.signal|recovery\.conf|primary_(conninfo|slot)|repmgr|pgbackrest|wal-g|rsync/;

export const POSTGRESQL: Database = {
  name: 'PostgreSQL',
  initialDatabase: { variables: /^POSTGRES(QL)?_(DB|DATABASE)$/, byDefault: 'postgres' },
  images: /^(postgres|postgresql(-repmgr)?|postgis|timescaledb(-ha)?|pgvector)$/,
  server: /^(postgres|postmaster)$/,
  hasLeader: true,
  votes: false,
  storage: {
    data: {
      option: option('-D|(?:-c ?|--)data[_-]directory'),
      variables: ['PGDATA', 'POSTGRESQL_DATA_DIR'],
      file: fileKey('data_directory'),
      precedence: 'file-first',
    },
    log: { variables: ['POSTGRES_INITDB_WALDIR'] },
    usualPaths: ['/var/lib/pgsql'],
    rejectsLostAndFound: true,
  },
  families: FAMILIES,
  peerPorts: [5432],
  replicationSettings: /replic|primary|standby|master|slave|patroni|repmgr|basebackup|recovery/i,
  unsafeSettings: /(?<![a-z])fsync[ =:'"]+(off|false)\b/i,
  noAuthentication: /^POSTGRES_HOST_AUTH_METHOD=trust$/,
  versionParts: 2,
  symptoms: SYMPTOMS,
  profile: postgresql,
  failover: {
    unarmableWith: /synchronous[_-]standby[_-]names|\bfsync=off|synchronous[_-]commit=(off|local|remote_write)/,
  },
  tls: TLS,
};
