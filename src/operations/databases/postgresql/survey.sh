# shellcheck shell=sh disable=SC2154
row data data "$PGDATA"
row data wal "$(readlink -f pg_wal)"
for link in pg_tblspc/*; do
  [ ! -L "$link" ] || row data "tablespace-${link#*/}" "$(readlink -f "$link")"
done
# Include the entrypoint's empty marker file in the backup. Without it, the init scripts would run again on the restored
# database.
for name in $MARKERS; do
  marker=${PGDATA%/*}/$name
  if [ -f "$marker" ] && [ ! -s "$marker" ] && ! grep -qF " $PGDATA " /proc/self/mounts; then row data marker "$marker"; fi
done
for link in *; do
  [ ! -L "$link" ] || [ "$link" = pg_wal ] || row uses "$link" "$(readlink -f "$link")"
done
printf '%s\n' "$SERVER_SQL" | sql -d postgres
in_each_database run_sql "$DATABASE_SQL"
# Only the files show whether a database that accepts no connections has unlogged rows.
closed=$(closed_databases 'oid, name')
printf '%s\n' "$closed" | while IFS=$tab read -r oid name; do
  for init in "base/$oid"/*_init pg_tblspc/*/*/"$oid"/*_init; do
    [ -s "${init%_init}" ] || continue
    row volatile "the rows of unlogged tables in database $name" 'it accepts no connections, so they cannot be saved'
    break
  done
done
