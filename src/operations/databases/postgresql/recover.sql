with stopped as (update pg_subscription set subenabled = false where subenabled returning subname)
select json_build_object(
  'position', coalesce(current_setting('perdure.position', true)::pg_lsn, pg_last_wal_replay_lsn()) - '0/0',
  'time', to_char(greatest(pg_last_xact_replay_timestamp(), '@checkpoint@ UTC') at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'),
  'halfDropped', array(select datname from pg_database where datconnlimit = -2 or coalesce(pg_database_size(oid), 0) = 0),
  'notes', array(select 'archive_mode is off, so that the copy cannot write to the source''s WAL archive. To archive again, set a new archive_command and run ALTER SYSTEM RESET archive_mode on each member'
    where current_setting('perdure.source_archive_mode') <> 'off'
    union all select format('subscription %I is disabled, because it would consume the source''s changes. To resume it: ALTER SUBSCRIPTION %1$I ENABLE', subname) from stopped)
) as found;
