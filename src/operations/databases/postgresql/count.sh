# shellcheck shell=sh
# Counts the rows of every table in every database. psql continues after an error, so a corrupt, locked or newly dropped
# table is listed as unread, and the other tables are still counted.
in_each_database run_sql "$COUNT_SQL" -v ON_ERROR_STOP=0 -v before="$STATE" -v checksums="$CHECKSUMS" \
  -v managed="{$MANAGER_TABLES}"
closed_databases "name, '-', '-', 'unread'"
