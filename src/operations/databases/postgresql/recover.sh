# shellcheck shell=sh disable=SC2154
# Remove the source's standby and archiving settings, because the restored member becomes the primary of a new
# StatefulSet. The new settings go into postgresql.auto.conf, which overrides the other configuration files.
cd "$PGDATA" || exit 1
umask 077
settings=$3
setting() { printf '%s\n' "$settings" | sed -n "s/^$1$tab//p"; }
rm -f standby.signal recovery.signal backup_manifest
touch postgresql.auto.conf
sed -i -E '/^ *(archive_mode|archive_cleanup_command|primary_conninfo|primary_slot_name|recovery_(target|end|min))/d' postgresql.auto.conf
echo "archive_mode = 'off'" >>postgresql.auto.conf
[ ! -e patroni.dynamic.json ] || sed -i 's/"pause": *true/"pause": false/' patroni.dynamic.json
as=
if [ "$(id -u)" = 0 ]; then
  user=$(stat -c %u PG_VERSION) group=$(stat -c %g PG_VERSION)
  chown -R "$user:$group" . pg_wal/
  if as=$(command -v gosu || command -v su-exec); then as="$as $user:$group"
  else as="setpriv --reuid $user --regid $group --clear-groups"; fi
fi
chmod 700 .
# Before PostgreSQL 13, skip the recovery in this script. The member's own server recovers the data when it starts.
[ "${major%%.*}" -ge 13 ] || { echo '{}'; exit; }

# Single-user mode fails if the current user ID has no passwd entry. Images that support arbitrary user IDs include
# nss_wrapper, which can supply such an entry.
if ! $as id -un >/dev/null 2>&1; then
  for library in "${NSS_WRAPPER_LIB:-}" $NSS_WRAPPERS; do
    [ -e "$library" ] || continue
    trap 'rm -f perdure.passwd perdure.group' EXIT
    # shellcheck disable=SC2016
    $as sh -c 'echo "postgres:x:$(id -u):$(id -g)::/:/bin/false" >perdure.passwd; echo "postgres:x:$(id -g):" >perdure.group'
    as="$as env LD_PRELOAD=$library NSS_WRAPPER_PASSWD=perdure.passwd NSS_WRAPPER_GROUP=perdure.group"
    break
  done
fi

# Recover in single-user mode, where the server accepts no connections, archives no WAL and runs no subscriptions.
# postgresql.conf is not loaded, because it may name files that exist only in a member's pod. The settings that recovery
# needs are read from the control file instead.
control() { LC_ALL=C TZ=UTC pg_controldata . | sed -n "s/^$1: *//p"; }
checkpoint=$(control 'Time of latest checkpoint')
position=$([ -z "$2" ] || last_commit_by "$1" "$2")
if [ -n "$position" ]; then stop=lsn=$position; else stop=time=$(echo "$2" | sed 's/T/ /; s/Z/+00/'); fi
set -- -c recovery_target_timeline="${1:-current}" -c "recovery_target_$stop"
for name in wal_level wal_log_hints track_commit_timestamp max_connections max_worker_processes max_wal_senders \
  max_prepared_xacts:max_prepared_transactions max_locks_per_xact:max_locks_per_transaction; do
  set -- "$@" -c "${name#*:}=$(control "${name%:*} setting")"
done
[ "$major" -lt 18 ] || set -- "$@" -c max_active_replication_origins=10000
libraries=$(setting shared_preload_libraries)
[ -z "$libraries" ] || set -- "$@" -c "shared_preload_libraries=$libraries" -c "dynamic_library_path=$(setting dynamic_library_path)"
set -- "$@" -c "perdure.source_archive_mode=$(setting archive_mode)"
$as touch recovery.signal
set -- -D . -c config_file=/dev/null -c restore_command=false -c lc_messages=C -c hot_standby=off \
  -c recovery_target_action="$ACTION" -c max_replication_slots=1000 "$@"
replay() {
  if [ "$ACTION" = promote ]; then
    printf '%s\n' "$RECOVER_SQL" | sed "s/@checkpoint@/$checkpoint/" |
      $as postgres --single -j "$@" -c exit_on_error=on -c synchronous_commit=local -c default_transaction_read_only=off template1 2>&1
    return
  fi
  # Only a full server makes restartpoints, which delete the replayed WAL. It stays in recovery, so it too accepts no
  # connections.
  $as sh -c 'echo local all all reject >perdure.hba'
  $as postgres "$@" -c listen_addresses= -c unix_socket_directories=. -c hba_file="$PWD/perdure.hba" -c ident_file=/dev/null \
    -c ssl=off -c logging_collector=off -c log_destination=stderr -c wal_keep_size=0 -c wal_recycle=off 2>&1 && rm perdure.hba
}
# Replay stops at a CREATE TABLESPACE whose directory is missing, and can continue once it exists. Volumes that are not
# being restored are read-only here, and the restore later checks that all data is on those that are.
until said=$(replay "$@"); do
  directory=$(printf '%s\n' "$said" | sed -n 's|.*FATAL:  directory "\(/.*\)" does not exist$|\1|p')
  if [ -z "$directory" ] || [ -e "$directory" ] || ! (umask 022; mkdir -p "$directory"); then
    printf '%s\n' "$said" >&2
    exit 1
  fi
  [ "$(id -u)" != 0 ] || chown "$user:$group" "$directory"
done
printf '%s\n' "$said" | sed -n 's/.*found = "\(.*}\)".*/\1/p'
