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
activity
# Rows that open transactions have written are in the counter already, but may become visible only after the snapshot.
open=$(sql -e 'SELECT IFNULL(SUM(trx_rows_modified), 0) FROM information_schema.innodb_trx')
row state "$((rows - open)) $renames"
