-- Prints the data directory, and then one line of JSON. MARKED_AT stands for a position in the WAL, and the other words in
-- capitals for the files of those names.
select current_setting('data_directory') || E'\n' || (jsonb_build_object(
  'identity', system_identifier::text,
  'term', coalesce(nullif(current_setting('perdure.term', true), '')::bigint, 0),
  'version', current_setting('server_version_num')::int,
  'fsync', current_setting('fsync')::bool,
  'mounts', MOUNTS,
  'brokenFile', coalesce(
    (select min(coalesce(sourcefile, current_setting('config_file'))) from pg_file_settings
      where error !~ '^setting could not be applied|without restarting the server'),
    (select min(current_setting('hba_file')) from pg_hba_file_rules where type is null and (select size from pg_stat_file(current_setting('hba_file'), true)) > 0)),
  'commandLine', array(select name from pg_settings where source = 'command line'))
|| case when pg_is_in_recovery() then (select jsonb_build_object(
  'role', 'follower',
  'position', greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0',
  'isOverwritten', coalesce(pg_read_file('pgsql_tmp.overwritten', 0, 64, true) = replayed || E'\n', false),
  -- A source that is lost within a record has sent it up to the end of a page. Few records are longer than eight pages.
  'hasUnreplayedLog', coalesce((select received - pg_last_wal_replay_lsn() > case (received - '0/0') % wal_block_size when 0 then 8 * wal_block_size else 0 end
    from pg_control_init(), pg_last_wal_receive_lsn() received
    where exists (select from pg_stat_activity where wait_event = 'RecoveryRetrieveRetryInterval')), false),
  'resumesAt', (select replayed - '0/0' - (replayed - '0/0') % bytes_per_wal_segment from pg_control_init()),
  'settings', encode(sha256(pg_read_binary_file('perdure-leader-settings', 0, 16777216, true)), 'hex'),
  'name', name,
  'ownName', coalesce(substring(given from '.*application_name=''?([^ &'']+)'), nullif(current_setting('cluster_name'), ''), 'walreceiver'),
  'hasSource', coalesce(given <> '', false),
  'hasPassword', coalesce(given ~ 'password|@', false),
  'isAttached', coalesce(current_setting('primary_conninfo') = coalesce(prefix || name, given), false)
    and not exists (select from pg_file_settings where setting = 'FaTaL'),
  -- A source that was rolled back within one segment accepts the connection, although it has less than this standby.
  'isStreaming', exists (select from pg_stat_wal_receiver where status = 'streaming' and coalesce(latest_end_lsn >= replayed, true)),
  'silentMs', (select extract(epoch from clock_timestamp() - last_msg_receipt_time) * 1000 from pg_stat_wal_receiver),
  'slot', nullif(current_setting('primary_slot_name'), ''),
  'isDelayed', current_setting('recovery_min_apply_delay') <> '0' or pg_is_wal_replay_paused())
  from (select nullif(current_setting('perdure.name', true), '') as name, pg_last_wal_replay_lsn() as replayed offset 0) n
  left join (SOURCE) s on true)
else jsonb_build_object(
  'role', 'leader',
  'position', flushed,
  'digests', array(select LOG_END from unnest(array[flushed, MARKED_AT]) at),
  'settings', encode(sha256(convert_to((SETTINGS), 'UTF8')), 'hex'),
  'timeline', ('x' || substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8))::bit(32)::int,
  'port', current_setting('port')::int,
  'standbyNames', current_setting('synchronous_standby_names'),
  'nextStandbyNames', coalesce((select setting from pg_file_settings
    where lower(name) = 'synchronous_standby_names' order by seqno desc limit 1), ''),
  'ownStandbyNames', coalesce((select setting from pg_file_settings
    where lower(name) = 'synchronous_standby_names' and setting not like 'ANY 1 (perdure\_%' order by seqno desc limit 1), ''),
  'followers', array(select jsonb_build_object('name', application_name, 'position', flush_lsn - '0/0') from pg_stat_replication
    where state = 'streaming' and flush_lsn is not null order by application_name),
  'hasWaitingCommits', exists (select from pg_stat_activity where wait_event = 'SyncRep'),
  'isWritingLog', exists (select from pg_stat_activity where wait_event ~* '^wal(init)?(write|sync)$'),
  -- The upper half of the identifier is the time of initdb.
  'isNew', extract(epoch from now()) - ((system_identifier >> 32) & 4294967295) < 600,
  'createdAt', ((system_identifier >> 32) & 4294967295) * 1000,
  -- Only the checkpoint of a shutdown or a recovery is its own redo point. A commit that still waits is in progress.
  'hasCommitted', (select case when checkpoint_lsn <> redo_lsn or next - first > 10000 then true
    else exists (select from generate_series(first, next - 1) id where pg_xact_status(id::text::xid8) = 'committed') end
    from pg_control_checkpoint(), lateral (values (
      (split_part(next_xid, ':', 1)::bigint << 32) + split_part(next_xid, ':', 2)::bigint,
      pg_snapshot_xmax(pg_current_snapshot())::text::bigint)) ids (first, next)),
  'retainsLog', exists (select from pg_replication_slots where not temporary),
  'logicalSlot', (select min(slot_name::text) from pg_replication_slots where slot_type = 'logical' and not temporary),
  'asynchronous', coalesce(
    (select min(coalesce('role ' || rolname, 'database ' || datname, 'the server'))
      from pg_db_role_setting left join pg_roles r on r.oid = setrole left join pg_database d on d.oid = setdatabase, unnest(setconfig) s
      where s ~* '^synchronous_commit=(off|false|no|0|local|remote_write)$'),
    (select 'the server' where current_setting('synchronous_commit') not in ('on', 'remote_apply')
      -- The superuser's own setting can hide the server's.
      or exists (select from pg_file_settings where applied and lower(name) = 'synchronous_commit' and setting !~* '^(on|true|yes|1|remote_apply)$')),
    -- A publisher does not send again what a subscriber has confirmed.
    (select min('subscription ' || subname) from pg_subscription where subenabled and subsynccommit !~* '^(on|true|yes|1|remote_apply)$')),
  'unloadedFile', (select min(f) from (select sourcefile from pg_file_settings union values (current_setting('hba_file')), (current_setting('ident_file'))) files (f)
    where (pg_stat_file(f, true)).modification > pg_conf_load_time())) end)::text
from pg_control_system(),
  (select case when not pg_is_in_recovery() then (pg_current_wal_flush_lsn() - '0/0')::bigint end offset 0) wal (flushed)
