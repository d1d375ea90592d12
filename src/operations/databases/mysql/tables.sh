# shellcheck shell=sh disable=SC2154,SC2034,SC2016
# Parts of queries about the user's tables, and `activity`.
tables="FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')
  AND table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')"
table="CONCAT(table_schema, '.', table_name)"
quoted='CONCAT(CHAR(96), REPLACE(table_schema, CHAR(96), CHAR(96, 96)), CHAR(96, 46, 96), REPLACE(table_name, CHAR(96), CHAR(96, 96)), CHAR(96))'
column='CONCAT(CHAR(96), REPLACE(column_name, CHAR(96), CHAR(96, 96)), CHAR(96))'
# DISTINCT makes the server list the tables only once.
columns="FROM information_schema.columns JOIN (SELECT DISTINCT HEX($quoted) AS id, engine $tables) AS listed ON id = HEX($quoted)"
# A dump has no values of generated columns.
dumped="IFNULL(generation_expression, '') = ''"
# Sets counters since the server's start: what may have added or removed a row, changed one, or replaced a table.
activity() {
  case $version in
    *MariaDB*) names="'Handler_write', 'Handler_delete'" ;;
    *) names="'Innodb_rows_inserted', 'Innodb_rows_deleted'" ;;
  esac
  status=$(sql -e "SHOW GLOBAL STATUS WHERE Variable_name IN ($names, 'Handler_update', 'Com_truncate', 'Com_create_table', 'Com_rename_table', 'Com_alter_table')")
  rows=0 updates=0 renames=0
  while read -r name value; do
    case $name in
      Com_rename_table | Com_alter_table) renames=$((renames + value)) ;;
      Handler_update) updates=$value ;;
      *) rows=$((rows + value)) ;;
    esac
  done <<STATUS
$status
STATUS
}
