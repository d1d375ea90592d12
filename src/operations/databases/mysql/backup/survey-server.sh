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
