# shellcheck shell=sh disable=SC2154,SC2034
# Like measure.sh, for MySQL. Its snapshot has no position, so a busy server is locked briefly, as for a dump.
lock_seconds=2
session="$session SET lock_wait_timeout = $lock_seconds; SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ;"
outside_snapshot() {
  sql -e "$session SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_rename_table', 'Com_alter_table', 'Com_truncate'); $list_scans"
}
give_way() {
  while waiting=$(sql -e "SELECT SUM(state IN ('Waiting for table metadata lock', 'Waiting for table flush') AND time >= 1)
    FROM information_schema.processlist HAVING SUM(id = $1)") && [ -n "$waiting" ]; do
    case $waiting in 0 | NULL) sleep 0.5 ;; *) sql -e "KILL $1" ;; esac
  done
}
before=$(outside_snapshot)
scans=$(printf '%s\n' "$before" | sed -n '/^SET @scan /p')
for attempt in idle idle idle locked locked; do
  begin=$(snapshot_sql "$attempt") || continue
  measured=$(printf '%s\n' "$session SELECT CONNECTION_ID(); $begin SAVEPOINT unlocked; $scans $end_scans SELECT 'marker', REPLACE(@after, CHAR(10), '');" |
    sql --unbuffered --skip-reconnect --skip-force | { read -r id || exit; give_way "$id" >&2 & cat; wait; }) || continue
  # Only a snapshot without a position is tried again.
  case $measured in gtids=*) break ;; esac
done
[ "$(outside_snapshot)" != "$before" ] || printf '%s\n' "$measured"
