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
# Record how many rows the server has written so far ($rows). After the backup, count.sh reads this counter again. The
# increase estimates how many rows may be too new to be in the backup.
# Open transactions may also commit too late for the backup, but the counter already includes their rows. Subtract those
# rows here, so that they become part of the increase.
open=$(sql -e 'SELECT IFNULL(SUM(trx_rows_modified), 0) FROM information_schema.innodb_trx')
row state "$((rows - open)) $updates $renames"
