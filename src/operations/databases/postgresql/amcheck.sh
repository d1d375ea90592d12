# shellcheck shell=sh
closed_databases "'unchecked', 'database ' || name || ', which does not allow connections'"
[ "$(sql -d postgres -c "select count(*) from pg_available_extensions where name = 'amcheck'")" = 1 ] ||
  skip 'the image has no amcheck extension'
indexes=0 tables=0
all=$(databases)
for database in $all; do
  checked=$(printf '%s\n' "$AMCHECK_SQL" | sql -d "$database")
  indexes=$((indexes + ${checked% *})) tables=$((tables + ${checked#* }))
done
row detail "$indexes B-tree indexes and $tables tables, catalogs included"
