# shellcheck shell=sh disable=SC2154
# Gives a role of the recovered files the password from stdin. The role keeps its hash algorithm, which pg_hba.conf and
# clients depend on. Before PostgreSQL 13 the files are not recovered yet, so the running member gets the password.
IFS= read -r name
IFS= read -r password
[ "${major%%.*}" -ge 13 ] || exit 0
text() { printf "convert_from(decode('%s', 'hex'), 'SQL_ASCII')" "$(printf %s "$1" | od -An -v -tx1 | tr -d ' \n')"; }
role=$(text "$name")
[ "$name" != "$REPLICATION_ROLE" ] || role="(select min(rolname::text) from pg_authid
    where rolreplication and not rolsuper and rolpassword is not null and rolname ~* 'repl|standby' having count(*) = 1)"
change_roles "do \$\$ declare account record; begin
  for account in select rolname, rolpassword from pg_authid where rolname = $role and rolpassword is not null loop
    perform set_config('password_encryption', case when account.rolpassword like 'md5%' then 'md5' else 'scram-sha-256' end, true);
    execute format('alter role %I password %L', account.rolname, $(text "$password"));
  end loop;
end \$\$;" "$@"
