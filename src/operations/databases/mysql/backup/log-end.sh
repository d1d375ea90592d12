# shellcheck shell=sh disable=SC2154
# Prints the current end position of the binary log, for log.ts. The arguments are the end positions from earlier runs,
# as FILE:OFFSET.
# The order of the queries matters. The GTIDs are read after the time, so they cover every transaction up to that time.
# The log files are listed last, so they contain all of those GTIDs.
unavailable() { row unavailable "$1"; exit 0; }
case $version in *MariaDB*) more=--binlog-format=ROW ;; *) more='--gtid-mode=ON --enforce-gtid-consistency=ON' ;; esac
[ "$log_bin" = 1 ] || unavailable "has no binary log. Start it with --log-bin $more"
case $version in
  *MariaDB*) id=@@server_id gtids="CONCAT(@@gtid_binlog_state, ',', @@gtid_slave_pos)" ;;
  5.* | 8.0.1[0-9]* | 8.0.2[0-5]*) unavailable 'is too old: point-in-time recovery needs MySQL 8.0.26' ;;
  *) id=@@server_uuid gtids="REPLACE(@@global.gtid_executed, CHAR(10), '')" ;;
esac
case $version in *MariaDB* | 8.[01].*) status='MASTER STATUS' ;; *) status='BINARY LOG STATUS' ;; esac
wrong=$(sql -e "SHOW GLOBAL VARIABLES WHERE Variable_name = 'gtid_mode' AND Value <> 'ON' OR Variable_name = 'binlog_format' AND Value <> 'ROW'
  OR Variable_name IN ('binlog_encryption', 'encrypt_binlog', 'binlog_transaction_compression', 'wsrep_on') AND Value = 'ON'")
case $wrong in
  '') ;;
  binlog_format*) unavailable 'logs statements, which may fail or give other results when they are replayed. Start it with --binlog-format=ROW' ;;
  gtid_mode*) unavailable 'has no GTIDs. Start it with --gtid-mode=ON --enforce-gtid-consistency=ON' ;;
  *) unavailable "has ${wrong%%"$tab"*} on, which point-in-time recovery does not support" ;;
esac
printed=$(sql -e "SELECT 'time', DATE_FORMAT(UTC_TIMESTAMP(3), '%Y-%m-%dT%H:%i:%s.%fZ'); SELECT 'gtids', $gtids; SELECT 'server', $id;
  SELECT 'basename', @@log_bin_basename; SHOW $status")
end=$(printf '%s\n' "$printed" | tail -n 1)
[ "$(printf '%s\n' "$end" | cut -f 3,4)" = "$tab" ] || unavailable 'filters its binary log. Remove binlog_do_db and binlog_ignore_db'
printf '%s\n' "$printed" | sed "\$s/^/end$tab/"
basename=$(printf '%s\n' "$printed" | sed -n "s/^basename$tab//p")
for place in "$(printf '%s\n' "$end" | cut -f 1,2 | tr '\t' :)" "$@"; do
  file=${basename%/*}/${place%:*} offset=${place##*:}
  # Checksum up to 4096 bytes before the offset. Skip the file's first 23 bytes, because the server changes a flag there
  # when it closes the file.
  bytes=$((offset > 4119 ? 4096 : offset - 23))
  [ ! -r "$file" ] || row checksum "$place" "$(tail -c +$((offset - bytes + 1)) "$file" 2>/dev/null | head -c "$bytes" | cksum)"
done
# The time is read first, so the transaction that is then the newest did not commit before it. See commit-times.ts.
case $version in *MariaDB*)
  file=${end%%"$tab"*}
  if written=$(stat -c %Y "${basename%/*}/$file"); then sql -e "SELECT 'written', '$file', $written, @@gtid_binlog_pos"; fi ;;
esac
files=$(sql -e 'SHOW BINARY LOGS')
printf '%s\n' "$files" | sed "s/^/file$tab/"
