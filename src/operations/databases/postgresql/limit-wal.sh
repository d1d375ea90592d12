# shellcheck shell=sh disable=SC2154
# Keeps the replication slot of a backup, or of another $wal_user, from filling the volume. The limit is enforced in the
# container, so it also holds if the store or Perdure itself hangs.
slot=perdure_${wal_user:=backup}_$$_$(date +%s)
segment_bytes=$(sql -d postgres -c "select pg_size_bytes(current_setting('wal_segment_size'))")
wal_bytes() { set -- pg_wal/????????????????????????; echo $(($# * segment_bytes)); }

# watch_wal PID: runs until the process PID exits, or until pg_wal has grown into about three quarters of the free space.
# In that case, it ends the session that holds the slot, and runs a checkpoint to remove the WAL.
watch_wal() {
  set +e
  trap 'kill $! 2>/dev/null; wait 2>/dev/null; exit 0' TERM
  previous=$wal_before
  while kill -0 "$1" 2>/dev/null; do
    sleep 1 &
    wait $!
    present=$(wal_bytes) free=$(stat -f -c '%a * %S' pg_wal/)
    # Leave room for two more segments, and for two more rounds at the present rate.
    reserve=$(((present - wal_before) / 3 + 2 * (segment_bytes + present - previous))) previous=$present
    if [ "$present" -le "$wal_before" ] || [ $((${free:-0})) -ge "$reserve" ]; then continue; fi
    ended=$(sql -d postgres -c "select pg_terminate_backend(active_pid) from pg_replication_slots where slot_name = '$slot'")
    [ "$ended" = t ] || continue
    while [ "$(sql -d postgres -c "select 1 from pg_replication_slots where slot_name = '$slot'")" = 1 ]; do sleep 1; done
    sql -d postgres -c checkpoint
    case $wal_user in backup) advice='Check the store, or enlarge' ;; *) advice=Enlarge ;; esac
    echo "the $wal_user released its WAL, which was about to fill the volume. $advice the volume" >&2
    break
  done
  exit 0
}

# keeping_wal OPTION...: runs $SAVE_SQL, which creates the slot.
keeping_wal() {
  read -r self _ </proc/self/stat
  wal_before=$(wal_bytes) status=0
  watch_wal "$self" >/dev/null 3>&- &
  printf '%s\n' "$SAVE_SQL" | sql -d postgres -v slot="$slot" "$@" || status=$?
  kill $! 2>/dev/null || :
  wait 2>/dev/null
  return "$status"
}
