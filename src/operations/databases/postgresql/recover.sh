# shellcheck shell=sh disable=SC2154
# Before PostgreSQL 13, skip the recovery in this script. The member's own server recovers the data when it starts.
[ "${major%%.*}" -ge 13 ] || { echo '{}'; exit; }

# Recover in single-user mode, where the server accepts no connections, archives no WAL and runs no subscriptions.
checkpoint=$(control 'Time of latest checkpoint')
position=$([ -z "$at" ] || last_commit_by "$term" "$at")
if [ -n "$position" ]; then stop=lsn=$position; else stop=time=$(echo "$at" | sed 's/T/ /; s/Z/+00/'); fi
set -- "$@" -c recovery_target_timeline="${term:-current}" -c "recovery_target_$stop"
set -- "$@" -c "perdure.source_archive_mode=$([ -z "$archived_term" ] && setting archive_mode || echo off)"
# The server takes the first timeline that has no history file, so empty ones reserve those that the archive has.
reserved=
timeline=${term:-$(control "Latest checkpoint's TimeLineID")}
while [ "$ACTION" = promote ] && [ "$((timeline += 1))" -le "${archived_term:-0}" ]; do
  file=$(printf 'pg_wal/%08X.history' "$timeline")
  [ -e "$file" ] || { $as touch "$file"; reserved="$reserved $file"; }
done
# The volume of a former leader may have replication slots, which would keep all WAL from now on.
rm -rf pg_replslot/*
# If an earlier run has ended the recovery, the history file of its new timeline says where.
began=$(control "Latest checkpoint's TimeLineID")
if [ "$began" -gt "${term:-$began}" ]; then
  set -- "$@" -c "perdure.position=$(tail -n 1 "$(printf 'pg_wal/%08X.history' "$began")" | cut -f 2)"
else
  $as touch recovery.signal
fi
set -- "$@" -c restore_command=false -c hot_standby=off -c recovery_target_action="$ACTION"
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
  # Replay also stops where it needs a limit that the source raised after the backup.
  earlier=$recorded recorded=$(recorded_settings)
  # shellcheck disable=SC2086
  [ "$recorded" = "$earlier" ] || { set -- "$@" $recorded; continue; }
  directory=$(printf '%s\n' "$said" | sed -n 's|.*FATAL:  directory "\(/.*\)" does not exist$|\1|p')
  if [ -z "$directory" ] || [ -e "$directory" ] || ! (umask 022; mkdir -p "$directory"); then
    printf '%s\n' "$said" >&2
    exit 1
  fi
  [ "$(id -u)" != 0 ] || chown "$user:$group" "$directory"
done
# The server does not start with more prepared transactions than its configuration allows, and ALTER SYSTEM is not logged.
if [ "$ACTION" = promote ] && [ -n "$(ls pg_twophase)" ]; then
  echo "max_prepared_transactions = $(control 'max_prepared_xacts setting')" >>postgresql.auto.conf
fi
if [ "$ACTION" = promote ] && [ -n "$archived_term" ]; then
  # shellcheck disable=SC2086
  rm -f $reserved pg_wal/archive_status/*
  # The archive gets the new timeline, and none of the files that it already has.
  own=$(printf %08X "$(control "Latest checkpoint's TimeLineID")")
  $as mkdir -p pg_wal/archive_status
  for file in pg_wal/0*; do
    case ${file#*/} in
      "$own".history) $as touch "pg_wal/archive_status/$own.history.ready" ;;
      "$own"*) ;;
      *) $as touch "pg_wal/archive_status/${file#*/}.done" ;;
    esac
  done
fi
printf '%s\n' "$said" | sed -n 's/.*found = "\(.*}\)".*/\1/p'
