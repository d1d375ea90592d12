# shellcheck shell=sh disable=SC2154
# The part of the survey that dumps and physical backups share.
datadir=$(sql --raw -e 'SELECT @@datadir')
datadir=${datadir%/}
row data datadir "$datadir"
if [ "$log_bin" = 1 ]; then
  logs=$(sql --raw -e 'SELECT @@log_bin_basename')
  case $logs in "$datadir"/*) ;; *) row data binlog "${logs%/*}" ;; esac
fi
if grep -qs '"Value"' "$datadir/mysqld-auto.cnf"; then row missing 'settings of SET PERSIST' 'mysqld-auto.cnf is not restored, because it may name the source'; fi
activity
# $rows is the server's counter of row writes. count.sh later uses its growth from now on to estimate how many rows the
# backup may lack. The rows of open transactions are already counted, but will be missing from the backup if they commit
# after the snapshot. Subtract those rows here, so that count.sh sees them as growth.
open=$(sql -e 'SELECT IFNULL(SUM(trx_rows_modified), 0) FROM information_schema.innodb_trx')
row state "$((rows - open)) $updates $renames"
