select 'identity', to_hex(system_identifier) from pg_control_system();
select 'state', txid_current_snapshot();
select 'bytes', sum(pg_database_size(oid)) from pg_database;
select 'uses', name, setting from pg_settings
where setting like '/%' and (name in ('config_file', 'hba_file', 'ident_file') or name like 'ssl\_%\_file' and current_setting('ssl')::bool);
select distinct 'uses', 'included configuration', sourcefile from pg_file_settings where sourcefile <> current_setting('config_file');
select 'missing', 'replication slot ' || slot_name, 'a base backup holds no slots, so its consumer has to start over'
from pg_replication_slots where slot_type = 'logical' and not temporary;
select 'setting', 'archive_mode', current_setting('archive_mode');
-- Only an extension that has its own kind of WAL record is needed for a replay. Others may not load without their settings.
select to_regproc('pg_catalog.pg_get_wal_resource_managers') is not null as has_managers \gset
\if :has_managers
select 'setting', name, setting from pg_settings
where name in ('shared_preload_libraries', 'dynamic_library_path') and exists (select from pg_get_wal_resource_managers() where not rm_builtin);
\endif
