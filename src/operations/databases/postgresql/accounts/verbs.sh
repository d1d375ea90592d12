# shellcheck shell=sh disable=SC2154
as_admin
sql() { psql -XAtqw -d postgres -v ON_ERROR_STOP=1 -v account="$account" "$@"; }

try() {
  case $(PGHOST=$1 PGUSER=$account PGPASSWORD=$2 sql -c '\echo @connected@' 2>&1) in
    *@connected@* | *'permission denied for database'*) echo accepted ;;
    *'password authentication failed'*) echo rejected ;;
    *) echo unknown ;;
  esac
}

inspect() {
  routes "$PGHOST" "$pod_address"
  echo "select 'writable' where not pg_is_in_recovery();
    select 'expired' from pg_roles where rolname = :'account' and rolvaliduntil < now();
    select 'obstacle a standby or subscriber replicates as this account, and keeps the password in its own settings'
    from pg_stat_replication where usename = :'account' and application_name not in ('perdure', 'pg_basebackup')" | sql
}

# psql's \password command hashes the password before sending it, so the server cannot log the plain text. The account
# keeps its current hash algorithm (MD5 or SCRAM), because pg_hba.conf and clients depend on that algorithm.
add() {
  method=$(echo "select case when rolpassword like 'md5%' then 'md5' else 'scram-sha-256' end
    from pg_authid where rolname = :'account'" | sql 2>/dev/null)
  printf '%s\n' "$new" "$new" | sql -c "do \$\$ begin set log_statement = none; exception when insufficient_privilege then end \$\$" -c "set password_encryption = '${method:-scram-sha-256}'" -c '\password :"account"'
}
