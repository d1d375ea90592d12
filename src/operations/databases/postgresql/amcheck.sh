# shellcheck shell=sh disable=SC2154
closed_databases "'unchecked', 'database ' || name || ', which does not allow connections'"
# This fails before PostgreSQL 15, where a database records no collation version.
sql -d postgres -c "select 'warning', 'database ' || regexp_replace(quote_ident(datname), '[[:cntrl:]]', '?', 'g')
  || ' has a collation version mismatch. Rebuild its indexes, or restore it with the image that built them' from pg_database
  where datallowconn and not datistemplate and datcollversion is not null
    and datcollversion is distinct from pg_database_collation_actual_version(oid)" 2>/dev/null || :
available=$(sql -d postgres -c "select count(*) from pg_available_extensions where name = 'amcheck'")
[ "$available" = 1 ] || skip 'the image has no amcheck extension'
indexes=0 tables=0
all=$(databases)
for database in $all; do
  if said=$(printf '%s\n' "$AMCHECK_SQL" | sql -d "$database" -v VERBOSITY=verbose -v SHOW_CONTEXT=never 2>&1); then
    printf '%s\n' "$said" | sed -n "/^unchecked$tab/p"
    checked=$(printf '%s\n' "$said" | tail -n 1)
    indexes=$((indexes + ${checked% *})) tables=$((tables + ${checked#* }))
  # The error codes of class XX mean corruption. Any other error shows only that the check could not run.
  elif printf '%s\n' "$said" | grep ' XX00[0-9]: ' >&2; then exit 1
  else row unchecked "a database ($(printf '%s\n' "$said" | head -n 1))"; fi
done
row detail "$indexes B-tree indexes and $tables tables, catalogs included"
