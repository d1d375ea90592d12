# shellcheck shell=sh disable=SC2154,SC2034
# Extends backup/snapshot.sh to servers without GTIDs. Defines `begin_at ATTEMPT`, which is like `begin_snapshot`, and
# `position_of LINE`, which turns that SQL's output into "FILE|OFFSET|GTIDS". Either the file or the GTIDs may be empty.
case $version in 8.[01].*) log_status='SHOW MASTER STATUS' ;; *) log_status='SHOW BINARY LOG STATUS' ;; esac
case $version:$attempts in
  *MariaDB*) attempts='file-reported' ;;
  *:plain) attempts='file-locked file-locked file-locked file-locked file-locked' ;;
  *) attempts="${attempts% plain} locked locked" ;;
esac
begin_at() {
  case $1 in
    file-reported) echo "START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT file, position, BINLOG_GTID_POS(file, position) FROM (
      SELECT MAX(IF(variable_name LIKE '%FILE', variable_value, NULL)) AS file, MAX(IF(variable_name LIKE '%POSITION', variable_value, NULL)) AS position
      FROM information_schema.session_status WHERE variable_name LIKE 'BINLOG_SNAPSHOT%') AS place;" ;;
    file-locked) has_no_slow_statement &&
      echo "SET lock_wait_timeout = 1; FLUSH TABLES WITH READ LOCK; START TRANSACTION WITH CONSISTENT SNAPSHOT; $log_status; UNLOCK TABLES;
        SET lock_wait_timeout = $lock_seconds;" ;;
    *) snapshot_sql "$1" ;;
  esac
}
position_of() {
  case $1 in
    gtids=*) echo "||${1#*=}" ;;
    *) printf '%s\n' "$1" | { IFS=$tab read -r file offset rest
      case $version in *MariaDB*) ;; *) rest='' ;; esac
      [ "$rest" != NULL ] && echo "${file##*/}|$offset|$rest"; } ;;
  esac
}
