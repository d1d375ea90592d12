select 'identity', to_hex(system_identifier) from pg_control_system();
select 'account', encode(convert_to(rolname, getdatabaseencoding()), 'hex'), '00', rolcanlogin::int,
  encode(convert_to(json_build_object('password', rolpassword, 'until', coalesce(rolvaliduntil, 'infinity') at time zone 'UTC')::text, 'SQL_ASCII'), 'hex'),
  concat_ws(' ', case when rolsuper then 'superuser' end, case when not rolinherit then 'noinherit' end,
    case when rolcreaterole then 'createrole' end, case when rolcreatedb then 'createdb' end,
    case when rolreplication then 'replication' end, case when rolbypassrls then 'bypassrls' end, 'connection limit ' || rolconnlimit),
  (select string_agg(encode(convert_to(pg_get_userbyid(roleid), getdatabaseencoding()), 'hex'), ',') from pg_auth_members where member = a.oid)
from pg_authid a where rolname !~ '^pg_';
select 'rules', encode(pg_read_binary_file('pg_hba.conf'), 'hex') where current_setting('hba_file') = current_setting('data_directory') || '/pg_hba.conf';
select 'safeguard', 'ssl = on' where current_setting('ssl') = 'on';
