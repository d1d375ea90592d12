# shellcheck shell=sh disable=SC2154
# Dumps one server, and loads it into another. Each database is loaded as perdure_load_OID, with the OID that it has in
# the source, and admits no client. `open_all` then renames them all in one transaction.
login 'show data_directory'
# The directory above the data is on the server's volume, and an operator's pod may have no other writable one.
work=${answer%/*}/perdure-load
[ -w "${answer%/*}/" ] || work=${TMPDIR:-/tmp}/perdure-load
export PGAPPNAME=perdure-migrate PGCLIENTENCODING=UTF8
export PGOPTIONS='-c statement_timeout=0 -c idle_in_transaction_session_timeout=0 -c search_path=pg_catalog -c client_min_messages=error'
jobs=$(nproc 2>/dev/null || echo 2)
jobs=$((jobs < 2 ? 2 : jobs > 8 ? 8 : jobs))
fail() { printf '%s\n' "$1" >&2; exit 1; }
sql() { psql -XAtqw -F "$tab" -v ON_ERROR_STOP=1 "$@"; }
ask() { sql -d template1 -c "$1"; }
# Runs the statements that a query returns.
run_each() { printf '%s \\gexec\n' "$1" | sql -d template1 >/dev/null; }
uri() { ask "select 'postgresql:///' || regexp_replace(encode(convert_to(datname, getdatabaseencoding()), 'hex'), '..', '%\&', 'g') from pg_database where oid = $1"; }
quoted_name() { ask "select quote_ident(datname) from pg_database where oid = $1"; }
loading="datname ~ '^perdure_load_[0-9]+\$'"
ordinary="datallowconn and datname <> 'template1' and not $loading"

# count_in OID CATALOG...: counts a database's own objects, without those of extensions.
count_in() {
  address=$(uri "$1") sum='(select count(*) from pg_largeobject_metadata)'
  shift
  for catalog; do
    sum="$sum + (select count(*) from $catalog c where oid >= 16384 and coalesce(to_json(c) ->> 'relkind', 'r') in ('r', 'p', 'v', 'm', 'S', 'f')
      and coalesce(to_json(c) ->> 'nspname', '') !~ '^pg_' and not exists (select from pg_depend where objid = c.oid and deptype = 'e'))"
  done
  sql -d "$address" -c "select $sum"
}
# This also counts the tables of extensions, which may have the user's rows.
objects_in() {
  own=$(count_in "$1" pg_class pg_proc pg_namespace pg_enum) address=$(uri "$1")
  sql -d "$address" -c "select $own + count(*) from pg_class where oid >= 16384 and relkind = 'r' and relpersistence <> 't'"
}

inspect_source() {
  found=$(objects_in "$(ask "select oid from pg_database where datname = 'template1'")")
  [ "$found" = 0 ] || row objection 'template1 has objects of its own, which would not be loaded'
  found=$(objects_in "$(ask "select oid from pg_database where datname = 'postgres'")")
  [ "$found" != 0 ] || ask "select 'note', 'the privileges and settings of the empty database postgres are not carried over' from pg_database
    where datname = 'postgres' and (datacl is not null or oid in (select setdatabase from pg_db_role_setting))"
  ask "select 'objection', 'a dump has no prepared transactions. Commit or roll back ' || gid from pg_prepared_xacts
    union all select 'progress', 'replication slot ' || slot_name from pg_replication_slots where slot_type = 'logical' and not temporary
    union all select 'progress', 'subscription ' || subname from pg_subscription"
  # TimescaleDB needs a serial load between two calls of its own, and pg_cron a database with its final name.
  all=$(ask "select oid from pg_database where $ordinary")
  for oid in $all; do
    sql -d "$(uri "$oid")" -c "select 'objection', 'this load cannot recreate the extension ' || extname
      || '. Migrate with -f, which copies the files, or drop it first and set it up again afterwards'
      from pg_extension where extname in ('timescaledb', 'pg_cron')"
  done
  ask "select 'size', sum(pg_database_size(oid)) from pg_database where $ordinary"
}

inspect_target() {
  ask "select 'objection', 'the target is a standby' where pg_is_in_recovery()"
  all=$(ask "select oid from pg_database where $ordinary")
  for oid in $all; do
    found=$(count_in "$oid" pg_class)
    [ "$found" = 0 ] || row objection "the target is not empty: its database $(quoted_name "$oid") has tables or other data"
  done
}

plan_target() {
  inspect_target
  df -Pk "$(ask 'show data_directory')" | { read -r _ && read -r _ _ _ free _ && row free "$((1024 * free))"; } || :
}

dump() {
  cd "$1" || exit 1
  pg_dumpall -w --roles-only >roles.sql
  # pg_dumpall leaves out ALTER ROLE ALL.
  ask "select format('select pg_catalog.set_config(%L, %L, true); alter role all set %1\$s from current;', name, substr(setting, length(name) + 2))
    from pg_db_role_setting, unnest(setconfig) setting, split_part(setting, '=', 1) name where setrole = 0 and setdatabase = 0" >all-roles.sql
  all=$(ask "select oid from pg_database where $ordinary")
  for oid in $all; do
    name=$(quoted_name "$oid") found=$(objects_in "$oid")
    # The target's manager uses its own database postgres, so that is replaced only if there is something to bring.
    [ "$name $found" != 'postgres 0' ] || continue
    printf '%s\n' "$name" >"$oid.name"
    address=$(uri "$oid")
    (unset PGCLIENTENCODING && pg_dump -w --lock-wait-timeout="${lock_seconds}s" -Fd -j "$jobs" -Z 1 --no-sync --no-subscriptions -f "$oid" -d "$address")
  done
  set -- *.name
  [ -e "$1" ] || fail 'the server has no database with any data'
  tar -cf - -- *
}

contents() { printf '%s\n' "$CONTENTS_SQL" | sql -d "$1" -v of_extension=holds -v label="$(cat "$2")"; }
dumped() {
  cd "$1" || exit 1
  for file in *.name; do contents "$(uri "${file%.name}")" "$file"; done
}
loaded() {
  cd "$work" || exit 1
  for file in *.name; do contents "perdure_load_${file%.name}" "$file"; done
  ask "select 'detail', 'identity', string_agg(oid::text, ',') from pg_database where $loading"
}

discard() {
  # The commands of a killed run may still be at work.
  ask "select pg_terminate_backend(pid) from pg_stat_activity where $loading" >/dev/null
  run_each "select format('drop database if exists %I', datname) from pg_database where $loading"
  run_each "select format('drop role %I', rolname) from pg_roles where shobj_description(oid, 'pg_authid') = 'perdure load'"
  rm -rf "$work"
  echo "select distinct 'opened' from pg_database where oid = any (:'loaded'::oid[]) and not $loading" | sql -d template1 -v loaded="{${1:-}}"
}

load() {
  discard '' </dev/null
  mkdir -m 700 "$work"
  cd "$work" || exit 1
  tar -xf -
  cat >/dev/null
  # Until `open_all`, new roles only own objects, and existing ones stay as they are.
  ask 'select quote_ident(rolname) from pg_roles' >present
  sed -n 's/^CREATE ROLE \(.*\);$/\1/p' roles.sql | { grep -vxFf present || :; } |
    sed "s/.*/CREATE ROLE &; COMMENT ON ROLE & IS 'perdure load';/" | sql -d template1 -1 -f -
  : >open.sql
  for file in *.name; do
    oid=${file%.name} name=$(cat "$file")
    pg_restore -C -l "$oid" | grep -E '^[0-9]+; [0-9]+ [0-9]+ (DATABASE |(ACL|COMMENT|SECURITY LABEL) - DATABASE )' >list
    pg_restore -C -L list -f database.sql "$oid"
    ask "CREATE DATABASE perdure_load_$oid $(sed -n 's/^CREATE DATABASE .* \(WITH TEMPLATE = template0 .*\);$/\1/p' database.sql) CONNECTION LIMIT 0"
    PGOPTIONS="$PGOPTIONS -c synchronous_commit=off" pg_restore -w -j "$jobs" --exit-on-error -d "perdure_load_$oid" "$oid"
    # Missing statistics only slow queries down.
    vacuumdb -w -q -Z -j "$jobs" -d "perdure_load_$oid" >/dev/null 2>&1 || :
    rm -rf "$oid"
    {
      printf 'ALTER DATABASE perdure_load_%s RENAME TO %s; ALTER DATABASE %s CONNECTION LIMIT -1;\n' "$oid" "$name" "$name"
      grep -avE '^(CREATE DATABASE |\\(connect|encoding|restrict|unrestrict) )' database.sql
      echo 'RESET client_encoding;'
    } >>open.sql
  done
}

open_all() {
  cd "$work" || exit 1
  found=$(inspect_target)
  [ -z "$found" ] || fail "${found#*"$tab"}"
  replaced=$(echo "select coalesce(array_agg(oid), '{}') from pg_database where quote_ident(datname) = any (string_to_array(:'names', chr(10)))" |
    sql -d template1 -v names="$(cat ./*.name)")
  superuser=$(ask 'select quote_ident(rolname) from pg_roles where oid = 10')
  {
    # The statements below have password hashes.
    echo "set local log_statement = none; set local log_min_error_statement = panic;
      select format('comment on role %I is null', rolname) from pg_roles where shobj_description(oid, 'pg_authid') = 'perdure load' \\gexec
      select format('alter database %I rename to %I', datname, 'perdure_replaced_' || oid) from pg_database where oid = any ('$replaced') \\gexec"
    # The target's manager owns its superuser.
    grep -avE '^(CREATE ROLE |\\(un)?restrict )' roles.sql | grep -avF "ALTER ROLE $superuser WITH " | sed '/^GRANT /s/ GRANTED BY .*;$/;/'
    cat open.sql all-roles.sql
  } >transaction.sql
  rm -f status
  { if sql -d template1 -1 -f transaction.sql >/dev/null; then echo opened; else echo failed; fi >status; } &
  # A rename keeps new sessions out, and waits a few seconds for the others to end.
  until [ -s status ]; do
    ask "select pg_terminate_backend(pid) from pg_stat_activity where datid = any ('$replaced') or $loading
      union all select pg_sleep(0.1) is null" >/dev/null
  done
  wait
  [ "$(cat status)" = opened ] || exit 1
  for oid in $(echo "$replaced" | tr '{,}' '   '); do
    if [ "$(objects_in "$oid")" = 0 ]; then ask "drop database perdure_replaced_$oid" || :
    else row note "the target's own database of the same name is kept as perdure_replaced_$oid, because it has objects"; fi
  done
}

close_all() {
  run_each "select format('alter database %I connection limit 0', datname) from pg_database where $ordinary and (datname <> 'postgres' or oid >= 16384)"
  ask "select pg_terminate_backend(pid) from pg_stat_activity where backend_type = 'client backend' and client_addr is not null and pid <> pg_backend_pid()" >/dev/null
}

"$@"
