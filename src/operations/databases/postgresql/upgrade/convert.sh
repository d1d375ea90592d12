# shellcheck shell=sh disable=SC2154,SC2086
# Upgrades a PostgreSQL data directory. cut-over.ts runs this script on a copy of the primary's volumes. Arguments:
# - the new major version
# - the data directory
# - the path to which the upgraded data is moved
# - the bootstrap superuser
# - lines of postgresql.conf that both the old and the new server need
major=$1 data=$2 final=$3 settings=$5
old=$data/.perdure-old new=$data/.perdure-new own=$data/.perdure-own
export PGUSER="$4" PGHOST="$work" PGPORT=50432 PERDURE_OLD_DATA="$old"
export PGOPTIONS='-c default_transaction_read_only=off -c statement_timeout=0 -c client_min_messages=error -c search_path=pg_catalog'
cd "$work" || exit 1
umask 022
as_owner "$data"

# initdb and pg_upgrade fail if the current user ID has no passwd entry. Images that support arbitrary user IDs include
# nss_wrapper, which can supply such an entry.
if ! $as id -un >/dev/null 2>&1; then
  for library in "${NSS_WRAPPER_LIB:-}" $NSS_WRAPPERS; do
    [ -e "$library" ] || continue
    echo "postgres:x:$($as id -u):$($as id -g)::/:/bin/false" >passwd
    echo "postgres:x:$($as id -g):" >group
    as="$as env LD_PRELOAD=$library NSS_WRAPPER_PASSWD=$work/passwd NSS_WRAPPER_GROUP=$work/group"
    break
  done
fi

mkdir bin
for program in postgres pg_ctl pg_controldata pg_resetwal; do printf '%s\n' "$CALL" >"bin/$program"; done
chmod 755 bin/*

# attempt DESCRIPTION COMMAND...: runs the command. If it fails, prints excerpts of its output and of its report and log
# files, and ends the script.
attempt() {
  what=$1
  shift
  "$@" >said 2>&1 && return
  {
    echo "$what failed:"
    grep -v -e ' ok$' -e '^-*$' -e ^Performing -e '^Failure, exiting' -e '^ */' said | tail -n 12
    for file in ./*.txt "$new"/pg_upgrade_output.d/*/*.txt; do [ ! -f "$file" ] || head -n 6 "$file"; done
    grep -hsE '(FATAL|ERROR):' ./*.log "$new"/pg_upgrade_output.d/*/log/*.log | grep -v 'is starting up' | tail -n 2
  } | tr '\n' ' ' >&2
  exit 1
}
own() { [ "$(id -u)" != 0 ] || chown "$user:$group" "$@"; }
move_all() { for name in "$1"/* "$1"/.[!.]*; do if [ -e "$name" ] || [ -L "$name" ]; then mv "$name" "$2/"; fi; done; }
configure() {
  printf '%s\n' "$settings" "listen_addresses = ''" "unix_socket_directories = '$work'" "port = $PGPORT" >"$1/postgresql.conf"
  echo 'local all all trust' >"$1/pg_hba.conf"
}
sql() { $as psql -XAtqw -v ON_ERROR_STOP=1 "$@"; }
everywhere() {
  all=$(sql -d template1 -c "select 'postgresql:///' || regexp_replace(encode(namesend(datname), 'hex'), '..', '%\&', 'g')
    from pg_database where datallowconn order by 1") || return
  for database in $all; do printf '%s\n' "$1" | sql -d "$database" || return; done
}
# Background workers are turned off, so that no scheduled job or subscription runs.
start() { attempt "starting version $(cat "$2/PG_VERSION")" $as "$1" start -w -t 86400 -D "$2" -l server.log -o '-c max_worker_processes=0 -c autovacuum=off'; }
stop() { attempt 'stopping the server' $as "$1" stop -w -t 86400 -m fast -D "$2"; }

# Move the user's configuration and other files aside. The configuration may turn on archiving or replication, or name
# files that exist only in a member's pod.
wal=$(readlink -f "$data/pg_wal")
mkdir -m 700 "$old" "$new" "$own"
own "$data" "$old" "$new"
for name in "$data"/* "$data"/.[!.]*; do
  case ${name##*/} in
    .perdure-* | lost+found) ;;
    postmaster.pid) rm "$name" ;;
    pg_*.conf | pg_log) mv "$name" "$own/" ;;
    base | global | PG_VERSION | postmaster.opts | backup_label* | backup_manifest | tablespace_map* | pg_commit_ts | pg_dynshmem | pg_logical | \
      pg_multixact | pg_notify | pg_replslot | pg_serial | pg_snapshots | pg_stat | pg_stat_tmp | pg_subtrans | pg_tblspc | pg_twophase | \
      pg_wal | pg_xact) mv "$name" "$old/" ;;
    *) mv "$name" "$own/" ;;
  esac
done
[ ! -e "$own/standby.signal" ] || { echo 'the data directory is that of a standby' >&2; exit 1; }
[ ! -L "$old/pg_wal" ] || ln -sfn "$wal" "$old/pg_wal"
configure "$old"

# Start the old server. If the member was killed, this also completes its crash recovery.
start "$work/bin/pg_ctl" "$old"
everywhere "$TABLES_SQL" >tables.old
printf '%s\n' "$INITDB_SQL" | sql -d template1 -v major="$major" >options
sql -d template1 -c "select format('select pg_create_physical_replication_slot(%L);', slot_name) from pg_replication_slots where slot_type = 'physical'" >slots.sql
former=$(sql -d template1 -c 'select to_hex(system_identifier) from pg_control_system()')
printf '%s\n' "$PLAIN_NAMES_SQL" | sql -d template1 >names.sql
stop "$work/bin/pg_ctl" "$old"

set --
while IFS= read -r option; do set -- "$@" "$option"; done <options
attempt initdb $as initdb --no-sync -A trust -U "$PGUSER" -D "$new" "$@"
configure "$new"
attempt pg_upgrade $as pg_upgrade --link -U "$PGUSER" -b "$work/bin" -B "$(dirname "$(command -v pg_upgrade)")" -d "$old" -D "$new"

start pg_ctl "$new"
if [ -s names.sql ]; then
  # Only a database without an encoding takes any bytes as a name.
  attempt 'restoring names' sql -d template1 -c "create database perdure_names template template0 encoding 'SQL_ASCII' lc_collate 'C' lc_ctype 'C'"
  attempt 'restoring names' sql -d perdure_names -1 -f names.sql
  attempt 'restoring names' sql -d template1 -c 'drop database perdure_names'
fi
everywhere "$TABLES_SQL" >tables.new
[ "$(cat tables.old)" = "$(cat tables.new)" ] || { echo 'the tables or their sizes differ after pg_upgrade' >&2; exit 1; }
attempt 'creating the replication slots' sql -d template1 -f slots.sql
[ ! -e update_extensions.sql ] || attempt 'updating the extensions' sql -d template1 -f update_extensions.sql
if [ ! -s libraries.old ] || [ "$(cat libraries.old)" != "$(libraries)" ]; then attempt 'rebuilding the indexes' everywhere "$REINDEX_SQL"; fi
attempt 'rebuilding the indexes on bpchar' everywhere "$DEDUPLICATED_SQL"
# Missing statistics only slow queries down, so a failure does not end the upgrade. It can come from an index's function.
everywhere "$ANALYZE_SQL" 2>said || :
sed -n '/ERROR/{s/^/unanalyzed /p;q;}' said
sql -d template1 -c "select 'identity ' || system_identifier from pg_control_system()"
sql -d template1 -c "select 'conversion $former ' || to_hex(system_identifier) from pg_control_system()"
stop pg_ctl "$new"

rm -f "$new"/*.conf
move_all "$own" "$new"
# Failover's wait names standbys that have the old version's data.
if grep -qs "^synchronous_standby_names = 'ANY 1 (perdure_" "$new/postgresql.auto.conf"; then
  kept=$(LC_ALL=C sed "/^synchronous_standby_names = 'ANY 1 (perdure_/d" "$new/postgresql.auto.conf")
  printf '%s\n' "$kept" >"$new/postgresql.auto.conf"
fi
if $as postgres -D "$new" -C port 2>&1 | grep -E 'unrecognized configuration parameter|invalid value for' >&2; then exit 1; fi
if [ -L "$old/pg_wal" ]; then
  for name in "${wal:?}"/*; do [ "$name" = "$wal/lost+found" ] || rm -rf "$name"; done
  move_all "$new/pg_wal" "$wal"
  rmdir "$new/pg_wal"
  ln -s "$wal" "$new/pg_wal"
fi
rm -rf "$old"/pg_tblspc/*/"PG_$(cat "$old/PG_VERSION")_"* "$old" "$new/pg_upgrade_output.d"
mkdir -p "$final"
[ ! -e "$final/PG_VERSION" ] || { echo "$final already holds a database" >&2; exit 1; }
move_all "$new" "$final"
rmdir "$new" "$own"
own "$final"
chmod 700 "$final" 2>/dev/null || :
for name in "$final" "$final/pg_wal/" "$final"/pg_tblspc/*/; do [ ! -d "$name" ] || sync -f "$name" 2>/dev/null || sync; done
