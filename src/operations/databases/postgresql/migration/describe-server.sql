select 'directory', current_setting('data_directory');
select 'version', split_part(current_setting('server_version'), ' ', 1);
select 'holds', 'account ' || rolname, md5(concat_ws(' ', rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolreplication,
  rolbypassrls, rolconnlimit, rolpassword, extract(epoch from rolvaliduntil)::float8))
from pg_authid where rolname !~ '^(pg_|perdure_standby$)';
select 'holds', 'a pg_hba.conf rule that accepts the MD5 password of ' || rolname, '' from pg_authid
where rolcanlogin and rolpassword like 'md5%' and exists (select from pg_hba_file_rules
  where type <> 'local' and auth_method in ('md5', 'password', 'trust') and address not in ('127.0.0.1', '::1'));
select 'holds', 'database ' || datname, concat_ws(' ', pg_encoding_to_char(encoding), datcollate, datctype) from pg_database where not datistemplate;
select 'setting', name, regexp_replace(current_setting(name), '[[:cntrl:]]', ' ', 'g') from pg_settings
where context <> 'internal' and source not in ('client', 'global', 'user', 'database', 'database user')
  and name !~ '_(file|keyfile|directory|directories|conninfo|command|buffers)$|^(lc_|ssl_|log_(file|timezone)|max_stack_depth|application_name)' or name = 'shared_buffers';
select 'setting', 'pg_hba.conf', string_agg(concat_ws(' ', type, array_to_string(database, ','), array_to_string(user_name, ','), address, auth_method), '; ')
from pg_hba_file_rules where type <> 'local';
select 'detail', 'host rules', coalesce(json_agg(json_build_object('type', type, 'database', database, 'user_name', user_name,
  'address', address, 'netmask', netmask, 'auth_method', auth_method)), '[]')
from pg_hba_file_rules where type <> 'local' and error is null;
select 'needs', 'ssl', 'on' where current_setting('ssl')::bool and exists (select from pg_stat_ssl join pg_stat_activity using (pid)
  where ssl and pid <> pg_backend_pid() and backend_type = 'client backend');
select distinct 'needs', 'wal_level', 'logical' from pg_replication_slots where slot_type = 'logical' and not temporary;
select 'note', 'archive_command is not carried over. Set it up in the new manifests, and take a new base backup' where current_setting('archive_mode') <> 'off';
select 'note', 'synchronous_standby_names is not carried over, so commits wait for a standby only if the new manifests say so'
where current_setting('synchronous_standby_names') <> '';
select 'note', format('replication slot %s is dropped, and its standby has to be set up again', slot_name) from pg_replication_slots
where slot_type = 'physical' and not temporary;
select 'obstacle', format('tablespace %s is outside the data directory', spcname) from pg_tablespace where pg_tablespace_location(oid) like '/%';
select 'obstacle', format('database %s does not allow connections, so it cannot be compared', datname) from pg_database
where not datallowconn and not datistemplate;
