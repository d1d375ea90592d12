# shellcheck shell=sh disable=SC2154
datadir=$(sql --raw -e 'SELECT @@datadir')
datadir=${datadir%/}
row data datadir "$datadir"
if [ "$log_bin" = 1 ]; then
  logs=$(sql --raw -e 'SELECT @@log_bin_basename')
  case $logs in "$datadir"/*) ;; *) row data binlog "${logs%/*}" ;; esac
fi
sql -e "SELECT 'inconsistent', CONCAT('a consistent copy of table ', $table),
  CONCAT('the dump has a snapshot only of InnoDB tables, and its engine is ', IFNULL(engine, 'unknown')) $tables AND NOT engine <=> 'InnoDB'"
sql -e "SELECT 'missing', CONCAT('the history of table ', $table), 'the dump holds only its current rows' $tables AND table_type = 'SYSTEM VERSIONED'"
if grep -qs '"Value"' "$datadir/mysqld-auto.cnf"; then row missing 'settings of SET PERSIST' 'mysqld-auto.cnf is not restored, because it may name the source'; fi
sql -e "SELECT 'altered', CONCAT('table ', $table), 'the dump leaves out the schema sys'
  FROM information_schema.tables WHERE table_schema = 'sys' AND table_type <> 'VIEW' AND table_name <> 'sys_config'"
sql -e "SELECT 'altered', CONCAT('the engine of table ', $table), CONCAT('a restore does not load the plugin ', engine, ', and uses InnoDB')
  $tables AND engine IN (SELECT plugin_name FROM information_schema.plugins WHERE plugin_library IS NOT NULL)"
# Finds the columns with a value that changes when it is printed as UTF-8 text and parsed again. A FLOAT has 24 significant bits.
# In JSON, a decimal can equal the double that replaces it, but differs in size.
parsed='CAST(CAST(v AS CHAR) AS JSON)'
queries=$(sql --raw -e "SELECT CONCAT('SELECT ''altered'', CONCAT(''the exact values of '', CONVERT(0x', HEX(CONCAT($table, '.', column_name)),
  ' USING utf8mb4)), ''the dump ', CASE data_type WHEN 'float' THEN 'rounds FLOAT to six digits'
    WHEN 'json' THEN 'loses the SQL types of values in JSON' ELSE 'changes bytes that do not convert to Unicode and back' END,
  ''' FROM (SELECT ', CONVERT($column USING utf8mb4), ' AS v FROM ', CONVERT($quoted USING utf8mb4), ') AS t WHERE ', CASE data_type
    WHEN 'float' THEN 'ABS(CONCAT(v) - (v + 0e0)) > POW(2, FLOOR(LOG2(ABS(v + 0e0))) - 24)'
    WHEN 'json' THEN 'v <> $parsed OR CAST(v AS CHAR) LIKE ''%.%'' AND JSON_STORAGE_SIZE(JSON_ARRAY(v)) <> JSON_STORAGE_SIZE(JSON_ARRAY($parsed))'
    ELSE CONCAT('HEX(CONCAT(v)) <> HEX(CONVERT(CONVERT(v USING utf8mb4) USING ', character_set_name, '))') END, ' LIMIT 1;')
  $columns WHERE $dumped AND (data_type IN ('float', 'json') OR character_set_name NOT IN ('utf8', 'utf8mb3', 'utf8mb4', 'latin1', 'binary'))")
printf '%s\n' "$queries" | sql
activity
# Rows that open transactions have written are in the counter already, but may become visible only after the snapshot.
open=$(sql -e 'SELECT IFNULL(SUM(trx_rows_modified), 0) FROM information_schema.innodb_trx')
row state "$((rows - open)) $updates $renames"
