-- Gives the roles their present logins, attributes and memberships, and lists the databases. `given` has the rows of `read`.
do $$
declare
  is_descendant bool = current_setting('perdure.others') = 'lock';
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
  loop
    execute format('grant %I to %I %s', entry.role_name, entry.member, 'with ' || nullif(entry.options, ''));
  end loop;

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
