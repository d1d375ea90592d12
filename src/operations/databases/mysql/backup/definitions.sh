# shellcheck shell=sh disable=SC2154
# Prints a row `definition` for each routine, trigger, view and event, and for the columns, indexes and constraints of each
# table. It has the kind, and then the name and the text in hex.
# joined HEX EXPRESSION...: the values in hex, with this separator. Hex also avoids any conflict of collations.
joined() {
  printf "CONCAT_WS('%s'" "$1"
  shift
  printf ', HEX(CONCAT(%s))' "$@"
  printf ')'
}
is_users="NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys')"
# defined KIND SCHEMA-COLUMN NAME-COLUMN EXPRESSION...
defined() {
  kind=$1 schema=$2 name=$3
  shift 3
  echo "SELECT 'definition', '$kind', $(joined 2E "$schema" "$name"), $(joined 20 "$@") FROM information_schema.${kind}s WHERE $schema $is_users;"
}
# parts KIND VIEW EXPRESSION...: a digest of one table's rows in a view of information_schema.
parts() {
  kind=$1 view=$2
  shift 2
  echo "SELECT 'definition', '$kind of table', id, HEX(SHA2(GROUP_CONCAT(part ORDER BY part), 256))
    FROM (SELECT $(joined 2E table_schema table_name) AS id, $(joined 20 "$@") AS part FROM information_schema.$view WHERE table_schema $is_users) parts
    WHERE id IN (SELECT DISTINCT $(joined 2E table_schema table_name) $tables) GROUP BY id;"
}
{
  printf '%s\n' "$session"
  defined routine routine_schema routine_name routine_type routine_definition
  defined trigger trigger_schema trigger_name action_timing event_manipulation event_object_table action_statement
  defined view table_schema table_name view_definition
  defined event event_schema event_name interval_value interval_field event_definition
  parts columns columns ordinal_position column_name column_type is_nullable column_default collation_name
  parts indexes statistics index_name seq_in_index non_unique column_name sub_part
  parts constraints table_constraints constraint_name constraint_type
} | sql
