select set_config(name, '0', false) from pg_settings where name in ('lock_timeout', 'idle_session_timeout', 'transaction_timeout');
-- The slot keeps the WAL until it is copied, and ends with this session. Without a free slot the backup fails if WAL is removed.
select pg_create_physical_replication_slot('perdure_backup_' || pg_backend_pid(), true, true)
where (select count(*) from pg_replication_slots) < current_setting('max_replication_slots')::int;
\if :basebackup
  \echo `sh -c "$PERDURE_COPY" sh basebackup >&3 && echo copied`
  \quit
\endif
select current_setting('server_version_num')::int >= 150000 as renamed \gset
\if :renamed
  select pg_backup_start('perdure', true);
\else
  select pg_start_backup('perdure', true, false);
\endif
\if `sh -c "$PERDURE_COPY" sh files >&3 && echo true || echo false`
\else
  \quit
\endif
\if :renamed
  select lsn, labelfile from pg_backup_stop(false) \gset
\else
  select lsn, labelfile from pg_stop_backup(false, false) \gset
\endif
select format('%s %s %s %s', substring(:'labelfile' from '\(file (\w{8})'), size,
  div(substring(:'labelfile' from 'START WAL LOCATION: (\S+)')::pg_lsn - '0/0', size), div(:'lsn'::pg_lsn - '0/0' - 1, size)) as segments
from pg_size_bytes(current_setting('wal_segment_size')) size \gset
\setenv PERDURE_LABEL :labelfile
\setenv PERDURE_SEGMENTS :segments
\echo `sh -c "$PERDURE_COPY" sh wal >&3 && echo copied`
