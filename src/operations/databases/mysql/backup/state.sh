# shellcheck shell=sh disable=SC2154
activity
# Record how many rows the server has written so far ($rows). After the backup, count.sh reads this counter again. The
# increase estimates how many rows may be too new to be in the backup.
# Open transactions may also commit too late for the backup, but the counter already includes their rows. Subtract those
# rows here, so that they become part of the increase.
open=$(sql -e 'SELECT IFNULL(SUM(trx_rows_modified), 0) FROM information_schema.innodb_trx')
row state "$((rows - open)) $updates $renames"
