import type { DataProfile } from '../profile.ts';
import { postgresqlBackup } from './backup.ts';

/**
 * Returns one row on a primary or a standby. `received` is the end of the WAL, and `applied` is what queries see. A primary's
 * timeline comes from its current WAL file, because the control file is updated only at the next checkpoint.
 */
const POSTGRES = `select json_build_object(
  'role', case when pg_is_in_recovery() then 'follower' else 'leader' end,
  'term', case when pg_is_in_recovery()
    then coalesce((select received_tli from pg_stat_wal_receiver), (select timeline_id from pg_control_checkpoint()))
    else ('x' || substr(pg_walfile_name(pg_current_wal_flush_lsn()), 1, 8))::bit(32)::int end,
  'received', pg_wal_lsn_diff(case when pg_is_in_recovery()
    then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) else pg_current_wal_flush_lsn() end, '0/0'),
  'applied', pg_wal_lsn_diff(case when pg_is_in_recovery()
    then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end, '0/0'),
  'directory', (select setting from pg_settings where name = 'data_directory'),
  'version', current_setting('server_version'),
  'format', current_setting('server_version_num')::int / 10000)`;

export const postgresql: DataProfile = {
  name: 'postgresql',
  images: ['postgres', 'postgresql', 'postgis', 'timescaledb', 'pgvector'],
  unit: 'bytes',
  votes: false,
  observe: [
    {
      sql: POSTGRES,
      facts: {
        role: { json: '.role' },
        term: { json: '.term' },
        received: { json: '.received' },
        applied: { json: '.applied' },
        directory: { json: '.directory' },
        version: { json: '.version' },
        format: { json: '.format' },
      },
    },
  ],
  backup: postgresqlBackup,
};
