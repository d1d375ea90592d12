-- Gives the roles their present logins, attributes, memberships and settings, and lists the databases. `given` has the rows of `read`.
do $$
declare
  is_descendant bool = current_setting('perdure.others') = 'lock';
  is_same_cluster bool = (select to_hex(system_identifier) from pg_control_system()) = current_setting('perdure.identity');
  account record;
  entry record;
  names text[] = '{}';
  created text[] = '{}';
  file oid;
begin
  for account in select convert_from(decode(f[2], 'hex'), 'SQL_ASCII') as name, f[4] = '1' as logs_in,
    convert_from(decode(f[5], 'hex'), 'SQL_ASCII')::json as login, f[6] as attributes from given where f[1] = 'account'
  loop
    names = names || account.name;
    if not exists (select from pg_authid where rolname = account.name) then
      execute format('create role %I %s', account.name, account.attributes);
      created = created || account.name;
    elsif is_descendant then
      execute format('alter role %I %s', account.name, account.attributes);
    end if;
    execute format('alter role %I %s password %L', account.name, case when account.logs_in then 'login' else 'nologin' end, account.login->>'password');
    continue when account.login->>'until' = 'infinity' and (select rolvaliduntil is null from pg_authid where rolname = account.name);
    execute format('alter role %I valid until %L', account.name, (account.login->>'until')::timestamp at time zone 'UTC');
  end loop;

  -- A role that was dropped stays, because it may own objects.
  for entry in select rolname from pg_authid where is_descendant and rolcanlogin and rolname <> all (names) loop
    execute format('alter role %I nologin password null', entry.rolname);
  end loop;

  for entry in with @memberships@ select * from memberships
    where is_descendant and member = any (names) and not exists (select from given where f[1] = 'privilege' and f[2] = holder and f[3] = what)
  loop
    execute format('revoke %I from %I %s cascade', entry.role_name, entry.member,
      case when current_setting('server_version_num')::int >= 160000 then 'granted by ' || entry.grantor::regrole end);
  end loop;
  for entry in with @memberships@
    select member, role_name, case when current_setting('server_version_num')::int >= 160000 then options else substring(options from 'admin option') end as options
    from (select f[2] as holder, f[3] as what from given where f[1] = 'privilege' and f[3] like 'member/%' except select holder, what from memberships) missing,
      convert_from(decode(holder, 'hex'), 'SQL_ASCII') member, convert_from(decode(split_part(what, '/', 2), 'hex'), 'SQL_ASCII') role_name,
      split_part(what, '/', 3) options
    where (is_descendant or member = any (created)) and exists (select from pg_authid where rolname = role_name)
      -- Before 16, a membership that limits INHERIT or SET would give more than it did.
      and (current_setting('server_version_num')::int >= 160000 or options not like '%false%')
  loop
    execute format('grant %I to %I %s', entry.role_name, entry.member, 'with ' || nullif(entry.options, ''));
  end loop;

  -- ALTER ROLE would parse each value again. The settings for a database that has been dropped since stay.
  create temporary table databases as select 0::oid as present, 0::oid as own union all
    select f[2]::oid, oid from given, pg_database where case when f[1] <> 'database' then false
      when is_same_cluster then f[2] = oid::text else f[3] = encode(convert_to(datname, getdatabaseencoding()), 'hex') end;
  create temporary table holders as select oid, encode(convert_to(rolname, getdatabaseencoding()), 'hex') as hex from pg_authid
    where rolname = any (case when is_descendant then names else created end) union all select 0, '' where is_descendant;
  delete from pg_db_role_setting
    where setrole in (select oid from holders) and setdatabase in (select own from databases) and (setrole <> 0 or setdatabase = 0);
  insert into pg_db_role_setting select own, holders.oid, convert_from(decode(f[4], 'hex'), 'SQL_ASCII')::text[]
    from given join holders on f[1] = 'settings' and f[2] = hex join databases on f[3] = present::text;

  if not is_descendant then return; end if;
  for entry in select convert_from(decode(f[2], 'hex'), 'SQL_ASCII') as path, decode(f[3], 'hex') as content from given where f[1] = 'file'
    union all
    select 'postgresql.auto.conf', pg_read_binary_file('postgresql.auto.conf') || decode('0a' || f[2], 'hex')
    from given where f[1] = 'tls' and current_setting('perdure.ssl') <> 'on'
  loop
    file = lo_from_bytea(0, entry.content);
    perform lo_export(file, entry.path), lo_unlink(file);
  end loop;
  for entry in select oid, datname from pg_database where datallowconn and datconnlimit <> -2 loop
    raise warning 'perdure-database % %', entry.oid, encode(convert_to(entry.datname, getdatabaseencoding()), 'hex');
  end loop;
end $$;
