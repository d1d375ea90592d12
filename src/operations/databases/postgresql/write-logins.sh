# shellcheck shell=sh disable=SC2154
# Gives the roles of the recovered files the logins on stdin, and the files its pg_hba.conf.
# A role that was dropped stays, because it may own objects.
# Before PostgreSQL 13 the files are not recovered yet, and cannot be changed.
read -r others
input=$(cat)
rules=$(printf '%s\n' "$input" | sed -n "s/^rules$tab\([0-9a-f]*\)\$/\1/p")
rows=$(printf '%s\n' "$input" | LC_ALL=C sed -n "s/^account$tab\([0-9a-z, $tab-]*\)\$/('\1'),/p")
[ "${major%%.*}" -ge 13 ] || exit 0
text() { printf "convert_from(decode(%s, 'hex'), 'SQL_ASCII')" "$1"; }
change_roles "do \$\$ declare account record; role_name text; names text[] = '{}'; grants text[] = '{}'; each_grant text[]; file oid; begin
  if '$others' = 'lock' and '$rules' <> '' then
    file = lo_from_bytea(0, decode('$rules', 'hex'));
    perform lo_export(file, 'pg_hba.conf'), lo_unlink(file);
  end if;
  for account in select $(text 'f[1]') as name, f[3] = '1' as logs_in, $(text 'f[4]')::json as login, f[5] as options, f[6] as roles
    from (values ${rows%,}) given (line), string_to_array(line, chr(9)) f
  loop
    names = names || account.name;
    if not exists (select from pg_authid where rolname = account.name) then
      execute format('create role %I %s', account.name, account.options);
      foreach role_name in array coalesce(string_to_array(account.roles, ','), '{}') loop
        grants = grants || array[[$(text role_name), account.name]];
      end loop;
    end if;
    execute format('alter role %I %s password %L', account.name, case when account.logs_in then 'login' else 'nologin' end, account.login->>'password');
    continue when account.login->>'until' = 'infinity' and (select rolvaliduntil is null from pg_authid where rolname = account.name);
    execute format('alter role %I valid until %L', account.name, (account.login->>'until')::timestamp at time zone 'UTC');
  end loop;
  if cardinality(grants) > 0 then
    foreach each_grant slice 1 in array grants loop
      continue when not exists (select from pg_authid where rolname = each_grant[1]);
      execute format('grant %I to %I', each_grant[1], each_grant[2]);
    end loop;
  end if;
  for role_name in select rolname from pg_authid where '$others' = 'lock' and rolcanlogin and rolname <> all (names) loop
    execute format('alter role %I nologin password null', role_name);
  end loop;
end \$\$;" "$@"
