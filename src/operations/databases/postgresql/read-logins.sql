select 'identity', to_hex(system_identifier) from pg_control_system();
select 'account', encode(convert_to(rolname, getdatabaseencoding()), 'hex'), '00', rolcanlogin::int,
  encode(convert_to(json_build_object('password', rolpassword, 'until', coalesce(rolvaliduntil, 'infinity') at time zone 'UTC')::text, 'SQL_ASCII'), 'hex'),
  (select string_agg(case when has then '' else 'no' end || attribute, ' ')
    from unnest(array['superuser', 'inherit', 'createrole', 'createdb', 'replication', 'bypassrls'],
      array[rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolreplication, rolbypassrls]) attributes (attribute, has)) || ' connection limit ' || rolconnlimit
from pg_authid where rolname !~ '^pg_';
select 'object', hex, hex from (select encode(convert_to(rolname, getdatabaseencoding()), 'hex') as hex from pg_roles) roles;
with @memberships@
select 'privilege', holder, what, holder, holder from (
  select holder, what from memberships
  union all
  select encode(convert_to(rolname, getdatabaseencoding()), 'hex'), what from pg_roles, lateral (
    select attribute from unnest(array['superuser', 'createrole', 'createdb', 'replication', 'bypassrls'],
      array[rolsuper, rolcreaterole, rolcreatedb, rolreplication, rolbypassrls]) attributes (attribute, has) where has
    union all
    select 'parameter/' || md5(pg_describe_object(classid, objid, 0)) from pg_shdepend
    where classid = to_regclass('pg_parameter_acl') and refobjid = pg_roles.oid
  ) own (what)
) held;
-- The files and settings that decide who can connect, if the data directory has them.
select 'file', encode(convert_to(path, getdatabaseencoding()), 'hex'), encode(pg_read_binary_file(path), 'hex')
from pg_settings, replace(setting, current_setting('data_directory') || '/', '') path
where (name in ('hba_file', 'ident_file') or name ~ '^ssl_.*_file$' and current_setting('ssl') = 'on')
  and case when path ~ '^[^/]' and path !~ '\.\.' then pg_stat_file(path, true) is distinct from null end;
select 'tls', encode(convert_to(string_agg(format(E'%s = ''%s''\n', name, replace(replace(setting, '\', '\\'), '''', '''''')), ''), getdatabaseencoding()), 'hex')
from pg_settings where name ~ '^ssl' and strpos(sourcefile, current_setting('data_directory') || '/') = 1 and current_setting('ssl') = 'on'
having count(*) > 0;
select 'safeguard', 'ssl = on' where current_setting('ssl') = 'on';
