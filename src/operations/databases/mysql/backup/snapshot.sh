# shellcheck shell=sh disable=SC2154,SC2034
# Finds the binary log position of the dump's snapshot. MariaDB reports that position. MySQL does not, so the position
# is known only if no transaction commits while the snapshot is taken. If the server is too busy for that, this script
# locks the server briefly, as mysqldump does.
case $log_bin:$version:$settings in
  1:*MariaDB*) attempts='reported plain' ;;
  1:[!5]*'|ON|'*) attempts='idle idle idle idle idle locked locked plain' ;;
  *) attempts=plain ;;
esac
has_no_slow_statement() { [ "$(sql -e "SELECT COUNT(*) FROM information_schema.processlist WHERE command IN ('Query', 'Execute') AND user <> 'system user' AND info IS NOT NULL AND time > 1")" = 0 ]; }
# begin_snapshot ATTEMPT: prints the SQL that starts the dump's transaction. When run, that SQL outputs the snapshot's
# position as "gtids=..." or "unknown". It raises an error if the attempt fails.
begin_snapshot() { snapshot_sql "$1"; }
snapshot_sql() {
  start='START TRANSACTION WITH CONSISTENT SNAPSHOT;'
  measured="SET @before = @@global.gtid_executed; $start SET @committing = @@global.gtid_owned; SET @after = @@global.gtid_executed;"
  checked="SET sql_big_selects = IF(@before = @after AND @committing = '', 'ON', 'busy'); SELECT CONCAT('gtids=', REPLACE(@after, CHAR(10), ''));"
  case $1 in
    plain) echo "$start SELECT 'unknown';" ;;
    reported) echo "$start SELECT CONCAT('gtids=', BINLOG_GTID_POS(MAX(IF(variable_name LIKE '%FILE', variable_value, NULL)),
      MAX(IF(variable_name LIKE '%POSITION', variable_value, NULL)))) FROM information_schema.session_status WHERE variable_name LIKE 'BINLOG_SNAPSHOT%';" ;;
    idle) echo "$measured $checked" ;;
    locked)
      # Take the global read lock only if no slow statement is running. The lock would wait for that statement, and
      # would block other clients in the meantime.
      has_no_slow_statement &&
        echo "SET lock_wait_timeout = 1; FLUSH TABLES WITH READ LOCK; $measured UNLOCK TABLES; SET lock_wait_timeout = $lock_seconds; $checked" ;;
  esac
}
# Prints the server's counters of account statements, such as GRANT. `record_snapshot` checks that they have not moved.
# This detects a race. The accounts are dumped before the snapshot begins, but a log replay starts at the snapshot. An
# account change in between would be in neither the dump nor the replay.
account_changes() { sql -e "SHOW GLOBAL STATUS WHERE Variable_name RLIKE '^Com_((create|alter|drop|rename)_(user|role)|grant|revoke|set_password)'"; }
[ "$attempts" = plain ] || accounts_before=$(account_changes)
record_snapshot() {
  if [ "$attempts" = plain ]; then return 0
  elif [ "${1%%=*}" != gtids ]; then base='its place in the binary log could not be read. MySQL needs the RELOAD privilege, and a moment without slow statements'
  elif [ "$(account_changes)" != "$accounts_before" ]; then base='accounts changed during the dump'
  elif ! prepared=$(sql -e 'XA RECOVER' 2>/dev/null); then base='prepared XA transactions could not be listed. MySQL needs the XA_RECOVER_ADMIN privilege'
  elif [ -n "$prepared" ]; then base='it lacks prepared XA transactions'
  else base=ok && echo "SELECT 'perdure-snapshot', '${1#*=}';"; fi
  echo "perdure-log-base: $base" >&2
}
