-- Returns one row, on a primary or a standby. "received" is the end of the WAL, and "applied" is what queries see.
-- A primary's timeline comes from its current WAL file, because the control file is updated only at the next
-- checkpoint.
-- The DO block looks for a configuration error that would keep the server from restarting in its current role. The
-- check is skipped if the user lacks the privileges.
-- Settings with pending_restart are ignored. pg_file_settings lists them as errors, but they are valid and merely need
-- a restart. The flag is up to date, because reading pg_file_settings sets it.
do $block$ begin
  perform set_config('perdure.bad_setting', place, true) from (
    select coalesce(sourcefile || ' line ' || sourceline, 'its configuration (' || error || ')') as place from pg_file_settings f where error not like '%without restarting%'
      and (select pending_restart from pg_settings where lower(name) = lower(f.name)) is not true
    union all select 'pg_hba.conf line ' || line_number from pg_hba_file_rules where error is not null and type is null
    union all select 'its data directory, which has no standby.signal' where pg_is_in_recovery() and not exists
      (select from unnest('{standby.signal,recovery.signal,recovery.conf}'::text[]) f where (pg_stat_file(f, true)).size is not null)
    limit 1) bad;
exception when insufficient_privilege then null;
end $block$;
with server as (select pg_is_in_recovery() as standby),
wal as (select standby, case when standby then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
  else pg_current_wal_flush_lsn() end as received from server),
overrides as (select setdatabase, setrole, unnest(setconfig) as setting from pg_db_role_setting)
select json_build_object(
  'role', case when standby then 'follower' else 'leader' end,
  'term', case when standby
    then coalesce((select nullif(received_tli, 0) from pg_stat_wal_receiver), (select timeline_id from pg_control_checkpoint()))
    else ('x' || substr(pg_walfile_name(received), 1, 8))::bit(32)::int end,
  'received', pg_wal_lsn_diff(received, '0/0'),
  'applied', pg_wal_lsn_diff(case when standby then pg_last_wal_replay_lsn() else received end, '0/0'),
  'directory', (select setting from pg_settings where name = 'data_directory'),
  'version', current_setting('server_version'),
  'format', current_setting('server_version_num')::int / 10000,
  'identity', (select system_identifier::text from pg_control_system()),
  'receiver', (select json_build_object('status', status, 'host', to_json(r) ->> 'sender_host',
    'name', coalesce(substring(conninfo from ' application_name=([^ ]+)'), substring(conninfo from 'application_name=([^ ]+)')))
    from pg_stat_wal_receiver r),
  'configured', (select setting <> '' from pg_settings where name = 'primary_conninfo'),
  'paused', case when standby then pg_is_wal_replay_paused() else false end,
  'delayed', current_setting('recovery_min_apply_delay', true) <> '0',
  'senders', (select coalesce(json_agg(s), '[]') from
    (select application_name, host(client_addr) as client_addr, state,
      pid in (select active_pid from pg_replication_slots where slot_type = 'logical' and active) as logical from pg_stat_replication) s),
  'standbyNames', current_setting('synchronous_standby_names'),
  'waits', current_setting('synchronous_commit') not in ('off', 'local')
    or (select source in ('user', 'database', 'database user', 'client') from pg_settings where name = 'synchronous_commit')
    or exists (select from overrides where setting ~* '^synchronous_commit=(on|true|remote)')
    or exists (select from pg_stat_activity where wait_event = 'SyncRep'),
  'waitsForApply', current_setting('synchronous_commit') = 'remote_apply',
  'badSetting', nullif(current_setting('perdure.bad_setting', true), ''),
  'fsync', current_setting('fsync')::bool,
  'unarchived', (select last_failed_wal from pg_stat_archiver
    where last_failed_time > greatest(last_archived_time, pg_postmaster_start_time())),
  'databases', (select json_agg(d) from (select datname as name, age(datfrozenxid) as age, coalesce(
    (select split_part(setting, '=', 2)::bool from overrides where setdatabase in (0, pg_database.oid) and setrole = 0
      and setting like 'default_transaction_read_only=%' order by setdatabase desc limit 1),
    (select setting::bool and source not in ('user', 'database', 'database user', 'client')
      from pg_settings where name = 'default_transaction_read_only')) as "readOnly"
    from pg_database where not datistemplate) d),
  'slots', (select coalesce(json_agg(s), '[]') from (select slot_name as name, active, pg_wal_lsn_diff(received, restart_lsn) as bytes,
    slot_type = 'logical' and not temporary and to_json(r) ->> 'synced' is distinct from 'true' as "unique"
    from pg_replication_slots r where restart_lsn is not null) s))
from wal
