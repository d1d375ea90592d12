# shellcheck shell=sh disable=SC2154,SC2034
# The queries that measure a server at a marker. The source and the restored server both run them. Their results
# are stored with the log, so a later release must compute the same checksums.
# $list_scans prints the SQL that reads each InnoDB table, and then releases the table's metadata lock.
case $version in
  *MariaDB*) before_scan='EXECUTE IMMEDIATE' after_scan='' ;;
  *) before_scan='SET @scan =' after_scan='; PREPARE scan FROM @scan; EXECUTE scan' ;;
esac
list_scans="SELECT CONCAT('$before_scan CONVERT(0x', HEX(CONCAT(
    'SELECT ''measured'', CONVERT(0x', MIN(HEX($table)), ' USING utf8mb4), COUNT(*), COUNT(*), ''exact'', IF(', MIN($fits), ', IFNULL(SUM(CRC32(CONCAT_WS(0x2c, ',
    GROUP_CONCAT(IF($dumped AND $fits, CONCAT('IFNULL(CRC32(', CONVERT($column USING utf8mb4), IF(data_type IN ('float', 'double'), ' + 0e0', ''), '), -1)'), '0')
      ORDER BY ordinal_position), '))), 0), '''') FROM ', CONVERT(UNHEX(id) USING utf8mb4))), ' USING utf8mb4)$after_scan; ROLLBACK TO SAVEPOINT unlocked;')
  $columns WHERE engine = 'InnoDB' GROUP BY id;"
begin_scans='SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT; SAVEPOINT unlocked;'
# Other engines have no snapshot, and a scan would block their writers. Their tables are listed as not comparable.
# A COMMIT would write the savepoint to the binary log.
end_scans="ROLLBACK; SELECT 'measured', $table, 0, '-' $tables AND NOT $external AND NOT engine <=> 'InnoDB';"
