select set_config(name, '0', false) from pg_settings where name in ('lock_timeout', 'idle_session_timeout', 'transaction_timeout');
-- Create a temporary replication slot, so that the server keeps the WAL until the backup has copied it. If no slot is
-- free, continue without one. The backup then fails if the server removes the WAL too early.
select pg_create_physical_replication_slot(:'slot', true, true)
where (select count(*) from pg_replication_slots) < current_setting('max_replication_slots')::int;
