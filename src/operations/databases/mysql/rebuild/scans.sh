# shellcheck shell=sh disable=SC2154,SC2034
# Sets $scans to the SQL that prints each table's name, row count and checksum, in a transaction that has begun. Other
# engines than InnoDB have no snapshot, so their tables are only named.
scans=$(sql --raw -e "$session
  SELECT CONCAT('SELECT ''table'', CONVERT(0x', MIN(HEX($table)), ' USING utf8mb4), COUNT(*), IFNULL(SUM(CRC32(CONCAT_WS(0x2c, ',
    GROUP_CONCAT(IF($dumped, CONCAT('IFNULL(CRC32(', CONVERT($column USING utf8mb4), IF(data_type IN ('float', 'double'), ' + 0e0', ''), '), -1)'), '0')
      ORDER BY ordinal_position), '))), 0) FROM ', CONVERT(UNHEX(id) USING utf8mb4), '; ROLLBACK TO SAVEPOINT unlocked;')
  $columns WHERE engine = 'InnoDB' GROUP BY id" </dev/null)
scans="SAVEPOINT unlocked; $scans ROLLBACK; SELECT 'table', $table $tables AND NOT $external AND NOT engine <=> 'InnoDB'; SELECT 'end';"
session="$session SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT CONNECTION_ID();"
# scan SQL: runs $scans in the transaction that SQL begins.
scan() { printf '%s\n' "$session $1 $scans" | sql --unbuffered --skip-reconnect --skip-force; }
# collect ID: prints the rest of a scan once it has ended, so that a stalled reader cannot keep its snapshot open. A schema
# change waits for the scan of its table, and all of the table's writers wait behind it, so the scan gives way.
collect() {
  while sleep 1 && sessions=$(sql -e 'SHOW PROCESSLIST') && printf '%s\n' "$sessions" | grep -q "^$1$tab"; do
    if printf '%s\n' "$sessions" | grep -qE "${tab}[1-9][0-9]*${tab}Waiting for table (metadata lock|flush)$tab"; then sql -e "KILL $1"; fi
  done </dev/null >/dev/null 2>&1 &
  collected=$(cat)
  wait $! || :
  printf '%s\n' "$collected"
}
