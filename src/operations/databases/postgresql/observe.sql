-- Returns one row, on a primary or a standby. "received" is the end of the WAL, and "applied" is what queries see.
-- A primary's timeline comes from its current WAL file, because the control file is updated only at the next
-- checkpoint.
-- The first DO block looks for a configuration error that would keep the server from restarting in its current role. The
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
    union all select 'its data directory, which has a standby.signal'
      where not pg_is_in_recovery() and (pg_stat_file('standby.signal', true)).size is not null
    limit 1) bad;
  -- The command line overrides the files, and among those the last line wins.
  perform set_config('perdure.limits', json_object_agg(name, array[setting::int, next::int]) filter (where name <> 'wal_level' and next ~ '^[0-9]{1,9}$')::text, true),
    case when bool_or(next = 'minimal') and bool_or(name = 'max_wal_senders' and next <> '0')
      then set_config('perdure.bad_setting', 'its configuration (wal_level is minimal, but max_wal_senders is not 0)', true) end
    from (select s.name, s.setting, coalesce(f.setting, s.setting) as next from pg_settings s
      left join (select distinct on (1) lower(name) as name, setting from pg_file_settings order by 1, seqno desc) f
        on f.name = s.name and source <> 'command line'
      where s.name in ('max_connections', 'max_prepared_transactions', 'max_locks_per_transaction', 'max_wal_senders',
        'max_worker_processes', 'wal_level')) l;
exception when insufficient_privilege then null;
end $block$;
-- A library that the next start would load, and that this image lacks. Only a plain name in the default path is checked.
do $block$ begin
  perform set_config('perdure.missing_library', min(library), true)
    from (select setting from pg_file_settings where lower(name) = 'shared_preload_libraries' order by seqno desc limit 1) f,
      regexp_split_to_table(f.setting, '[\s",]+') library
    where library ~ '^[\w-]+$' and current_setting('dynamic_library_path') = '$libdir'
      and (select pending_restart and source <> 'command line' from pg_settings where name = 'shared_preload_libraries')
      and (pg_stat_file((select setting from pg_config where name = 'PKGLIBDIR') || '/' || library || '.so', true)).size is null;
exception when others then null;
end $block$;
-- Only the certificate is returned, because the file may also hold the key. A file that has changed since the last
-- reload is not the one in use, and is left unread.
do $block$ begin
  if current_setting('ssl')::bool then
    perform set_config('perdure.certificate', substring(pg_read_file(f) from 'BEGIN CERTIFICATE-----([^-]+)'), true)
      from current_setting('ssl_cert_file') f where (pg_stat_file(f)).modification <= pg_conf_load_time();
  end if;
exception when others then null;
end $block$;
-- A database records the version of its default collation since PostgreSQL 15. Reading the present one fails if the
-- image lacks the locale, which counts as a mismatch.
do $block$ declare checked text; own record; begin
  if current_setting('server_version_num')::int >= 150000 then
    for own in select oid, datname, datcollversion from pg_database where datallowconn and datcollversion is not null order by 2 desc loop
      checked := own.datname;
      perform set_config('perdure.collation_mismatch', checked, true) where own.datcollversion is distinct from pg_database_collation_actual_version(own.oid);
    end loop;
  end if;
exception when undefined_object or insufficient_privilege then null;
  when others then perform set_config('perdure.collation_mismatch', checked, true);
end $block$;
with recursive server as (select pg_is_in_recovery() as standby),
clients as (select pid, datid, usesysid, query_start, wait_event_type, wait_event from pg_stat_activity where pid <> pg_backend_pid()
  and coalesce(backend_type = 'client backend', datid is not null and usesysid is not null)),
-- Long waits are normal for advisory locks and for CREATE INDEX CONCURRENTLY. pg_locks is read only if a session is stuck.
stuck as (select pid, query_start from clients
  where wait_event_type = 'Lock' and wait_event not in ('advisory', 'virtualxid') and query_start < now() - interval '30s'),
waiting as (select * from (select pid, now() - coalesce((to_json(l) ->> 'waitstart')::timestamptz, query_start) as waited
  from stuck join pg_locks l using (pid) where not granted and exists (select from stuck)) w where waited >= interval '30s'),
chain as ((select pid, 0 as depth from waiting order by waited desc limit 1)
  union all select (pg_blocking_pids(pid))[1], depth + 1 from chain where pid > 0 and depth < 10),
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
  'waitsForApply', current_setting('synchronous_commit') = 'remote_apply'
    or exists (select from overrides where setting ~* '^synchronous_commit=remote_apply')
      and exists (select from clients where wait_event = 'SyncRep' and query_start < now() - interval '10s'),
  'badSetting', nullif(current_setting('perdure.bad_setting', true), ''),
  'missingLibrary', nullif(current_setting('perdure.missing_library', true), ''),
  'limits', nullif(current_setting('perdure.limits', true), '')::json,
  'lapsedRole', (select min(rolname::text) from pg_stat_replication join pg_roles r on r.oid = usesysid
    where not rolcanlogin or rolvaliduntil < now()),
  'fsync', current_setting('fsync')::bool,
  'unarchived', (select last_failed_wal from pg_stat_archiver
    where last_failed_time > greatest(last_archived_time, pg_postmaster_start_time())),
  'connections', (select json_agg(c) from (
    select null as scope, count(*) as used, current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
      - coalesce(current_setting('reserved_connections', true)::int, 0) as "limit", 'max_connections' as setting from clients
    union all (select 'role ' || rolname, count(*), rolconnlimit, 'CONNECTION LIMIT' from clients join pg_roles r on r.oid = usesysid
      where rolconnlimit > 0 and not rolsuper group by rolname, rolconnlimit having count(*) >= rolconnlimit limit 5)
    union all (select 'database ' || datname, count(*), datconnlimit, 'CONNECTION LIMIT' from clients join pg_database d on d.oid = datid
      where datconnlimit > 0 group by datname, datconnlimit having count(*) >= datconnlimit limit 5)) c),
  'seesSessions', pg_has_role('pg_read_all_stats', 'usage'),
  'waiting', (select json_build_object('sessions', count(*), 'seconds', extract(epoch from max(waited))::int,
    'blocker', (select json_build_object('pid', pid, 'role', usename, 'state', state) from chain left join pg_stat_activity using (pid)
      where depth > 0 and pid is not null order by depth desc limit 1)) from waiting having count(*) > 0),
  'collationMismatch', nullif(current_setting('perdure.collation_mismatch', true), ''),
  'ssl', current_setting('ssl')::bool,
  'certificate', current_setting('perdure.certificate', true),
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
