# shellcheck shell=sh
# The session continues after an error, so that the other tables are still counted. A corrupt, locked or newly dropped
# table is listed as unread.
all=$(databases)
for database in $all; do
  printf '%s\n' "$COUNT_SQL" | sql -d "$database" -v ON_ERROR_STOP=0 -v before="$STATE" -v checksums="$CHECKSUMS"
done
closed_databases "name, '-', '-', 'unread'"
