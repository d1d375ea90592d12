# shellcheck shell=sh disable=SC2154
# Inserts a row into a system table, rolls it back, and waits until InnoDB has synced its redo log past that write. The
# binary log gets nothing, so the server's GTID history does not change.
redo() { sql --raw -e 'SHOW ENGINE INNODB STATUS' | sed -n "s/^Log $1  *\([0-9][0-9]*\).*/\1/p" | tail -n 1; }
before=$(redo 'sequence number')
sql -e "BEGIN; INSERT INTO mysql.innodb_table_stats (database_name, table_name, n_rows, clustered_index_size, sum_of_other_index_sizes)
  VALUES ('', UUID(), 0, 0, 0); ROLLBACK"
written=$(redo 'sequence number')
[ "$written" -gt "$before" ] || exit 0
# InnoDB syncs its log once a second by default, and at once when asked to.
sql -e 'FLUSH LOCAL ENGINE LOGS'
for _ in 1 2 3 4 5 6 7 8 9 10; do
  if [ "$(redo 'flushed up to')" -ge "$written" ]; then row detail 'InnoDB wrote and synced its redo log'; exit 0; fi
  sleep 1
done
