# shellcheck shell=sh disable=SC2154,SC2034,SC2016
# Defines SQL fragments for queries about the user's tables, and the functions `is_galera` and `activity`.
tables="FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')
  AND table_schema NOT IN ('mysql', 'information_schema', 'performance_schema') AND NOT (table_schema = 'sys' AND table_name = 'sys_config')"
# These engines keep their rows in other tables or on other servers.
external="UPPER(IFNULL(engine, '')) IN ('MRG_MYISAM', 'FEDERATED', 'CONNECT', 'OQGRAPH', 'SPIDER', 'SPHINX', 'VP', 'S3')"
table="CONCAT(table_schema, '.', table_name)"
quoted='CONCAT(CHAR(96), REPLACE(table_schema, CHAR(96), CHAR(96, 96)), CHAR(96, 46, 96), REPLACE(table_name, CHAR(96), CHAR(96, 96)), CHAR(96))'
column='CONCAT(CHAR(96), REPLACE(column_name, CHAR(96), CHAR(96, 96)), CHAR(96))'
# DISTINCT is there for speed: it makes the server run the subquery only once.
columns="FROM information_schema.columns JOIN (SELECT DISTINCT HEX($quoted) AS id, engine, table_type $tables AND NOT $external) AS listed ON id = HEX($quoted)"
# This condition excludes generated columns, whose values are not in a dump.
dumped="IFNULL(generation_expression, '') = ''"
# The columns whose values get a checksum. In a server that has clients, `find_fitting` narrows this.
fits=TRUE
# Lists the system-versioned tables whose history a dump can hold, with their period columns. MariaDB can load history
# since 10.11, unless it is kept by transaction ID.
case $version in 10.[0-9].* | 10.10.*) loads_history=FALSE ;; *MariaDB*) loads_history=TRUE ;; *) loads_history=FALSE ;; esac
histories="SELECT id, IFNULL(MAX(IF(generation_expression = 'ROW START', CONVERT($column USING utf8mb4), NULL)), 'row_start') AS since,
  IFNULL(MAX(IF(generation_expression = 'ROW END', CONVERT($column USING utf8mb4), NULL)), 'row_end') AS till
  $columns WHERE $loads_history AND table_type = 'SYSTEM VERSIONED' AND engine <> 'MEMORY'
  GROUP BY id HAVING NOT MAX(generation_expression <=> 'ROW START' AND data_type = 'bigint')"
# Two SQL conditions on a JSON column, with ^ as the placeholder for the column:
# - $typed_json is true if the value changes when it is converted to text and back. For example, a decimal comes back as
#   a double. A decimal and a double can compare as equal, so storage sizes are compared too.
# - $lossy_json is true if the dump cannot preserve such a value even by writing it as an SQL expression.
parsed='CAST(CAST(^ AS CHAR) AS JSON)'
typed_json="(^ <> $parsed OR LOCATE('.', ^) AND (CRC32(^) <> CRC32($parsed) OR JSON_STORAGE_SIZE(JSON_ARRAY(^)) <> JSON_STORAGE_SIZE(JSON_ARRAY($parsed))))"
case $version in 5.*) lossy_json=$typed_json ;; *) lossy_json="LOCATE('base64:type', REPLACE(^, 'base64:type15:', ''))" ;; esac
case $version in *MariaDB*) timeout=max_statement_time ;; *) timeout=max_execution_time ;; esac
# Overrides the server's defaults that would change or cut short a result.
session="SET NAMES utf8mb4; SET sql_mode = '', time_zone = '+00:00', group_concat_max_len = 1073741824, sql_select_limit = 18446744073709551615,
  sql_big_selects = 1, max_sort_length = 8192, net_write_timeout = 86400, wait_timeout = 86400, $timeout = 0;
  SET @typed_json = \"$typed_json\", @lossy_json = \"$lossy_json\";"
# Succeeds on a member of a Galera cluster. The script ends if the server does not answer.
is_galera() {
  case $version in *MariaDB*) ;; *) return 1 ;; esac
  wsrep=$(sql -e "$session SHOW GLOBAL VARIABLES LIKE 'wsrep_on'") || exit
  [ "$wsrep" = "wsrep_on${tab}ON" ]
}
# Sets three counters of operations since the server started. $rows counts operations that may have added or removed a
# row, $updates those that may have changed a row, and $renames those that may have replaced a table.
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
