# shellcheck shell=sh
# A table that is corrupt, locked or dropped meanwhile is listed as unread, so errors do not stop a session.
all=$(databases)
for database in $all; do
  printf '%s\n' "$COUNT_SQL" | sql -d "$database" -v ON_ERROR_STOP=0 -v before="$STATE" -v checksums="$CHECKSUMS"
done
closed_databases "name, '-', '-', 'unread'"
