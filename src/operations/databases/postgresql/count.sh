# shellcheck shell=sh disable=SC2154
# Counts the rows of every table in every database. psql continues after an error, so a corrupt, locked or newly dropped
# table is listed as unread, and the other tables are still counted.
# Each table that cannot be read halves the wait for a lock, so that all waits together stay within $lock_seconds. The
# last line of the script has what is left for the next database.
lock_ms=$((lock_seconds * 500))
count_database() {
  counts=$(run_sql "$COUNT_SQL" -v ON_ERROR_STOP=0 -v before="$STATE" -v checksums="$CHECKSUMS" -v managed="{$MANAGER_TABLES}" \
    -v lock_ms="$lock_ms") || return
  lock_ms=$(printf '%s\n' "$counts" | sed -n '$p')
  printf '%s\n' "$counts" | sed '$d'
}
in_each_database count_database
closed_databases "name, '-', '-', 'unread'"
