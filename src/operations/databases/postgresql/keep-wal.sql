select set_config(name, '0', false) from pg_settings where name in ('lock_timeout', 'idle_session_timeout', 'transaction_timeout');
-- The slot keeps the WAL until it is copied, and ends with this session. Without a free slot the backup fails if WAL is removed.
select pg_create_physical_replication_slot('perdure_backup_' || pg_backend_pid(), true, true)
where (select count(*) from pg_replication_slots) < current_setting('max_replication_slots')::int;
