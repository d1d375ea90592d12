select 'identity', to_hex(system_identifier) from pg_control_system();
-- The operator keeps the login of its standbys up to date itself.
select 'account', encode(convert_to(rolname, getdatabaseencoding()), 'hex'), '00', rolcanlogin::int,
  encode(convert_to(json_build_object('password', rolpassword, 'until', coalesce(rolvaliduntil, 'infinity') at time zone 'UTC')::text, 'SQL_ASCII'), 'hex'),
  (select string_agg(case when has then '' else 'no' end || attribute, ' ')
    from unnest(array['superuser', 'inherit', 'createrole', 'createdb', 'replication', 'bypassrls'],
      array[rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolreplication, rolbypassrls]) attributes (attribute, has)) || ' connection limit ' || rolconnlimit
from pg_authid where rolname !~ '^(pg_|perdure_standby$)';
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
  ) own (what) where rolname <> 'perdure_standby'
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
select current_setting('hba_file') = current_setting('data_directory') || '/pg_hba.conf' as has_rules \gset
select 'object', 'hba' where :'has_rules';
-- Some entrypoints append the same rule at each start. Only its first occurrence can match.
-- A migration puts the new chart's rules for the socket first, so those are compared one by one.
with rules as (
  select rule, min(place) as place, rule ~ '^local' and rule !~ 'reject$' as admits_socket
  from regexp_split_to_table(case when :'has_rules' then encode(pg_read_binary_file('pg_hba.conf'), 'escape') end, chr(10))
    with ordinality lines (line, place), regexp_replace(line, '#.*|\s', '', 'g') rule
  where rule <> '' group by rule
)
select 'safeguard', 'other rules in pg_hba.conf', 'hba', 'hba', md5(string_agg(rule, ',' order by place))
from rules where not admits_socket having count(*) > 0
union all
select 'privilege', encode('local clients in pg_hba.conf', 'hex'), md5(rule), 'hba', 'hba' from rules where admits_socket;
-- A role's settings can restrict it, as default_transaction_read_only does.
select 'database', oid, encode(convert_to(datname, getdatabaseencoding()), 'hex') from pg_database;
select 'settings', encode(convert_to(coalesce(rolname, ''), getdatabaseencoding()), 'hex'), setdatabase,
  encode(convert_to(setconfig::text, getdatabaseencoding()), 'hex')
from pg_db_role_setting left join pg_roles on pg_roles.oid = setrole where setrole <> 0 or setdatabase = 0;
select 'safeguard', regexp_replace(format('other settings for role %I', rolname), '[[:cntrl:]]', '?', 'g'), hex, hex,
  md5(coalesce((select string_agg(entry, ',' order by entry) from pg_db_role_setting, unnest(setconfig) entry
    where setrole = pg_roles.oid and setdatabase = 0), ''))
from pg_roles, encode(convert_to(rolname, getdatabaseencoding()), 'hex') hex where rolname !~ '^pg_';
-- Each version gives PUBLIC and its predefined roles other privileges on the catalogs.
select 'object', key, key from concat('version', current_setting('server_version_num')::int / 10000) key;
