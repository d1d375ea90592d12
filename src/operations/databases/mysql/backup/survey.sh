# shellcheck shell=sh disable=SC2154
sql -e "SELECT 'inconsistent', CONCAT('a consistent copy of table ', $table),
  CONCAT('the dump has a snapshot only of InnoDB tables, and its engine is ', IFNULL(engine, 'unknown')) $tables AND NOT engine <=> 'InnoDB'"
sql -e "SELECT 'missing', CONCAT('the history of table ', $table), 'the dump holds only its current rows' $tables AND table_type = 'SYSTEM VERSIONED'
  AND HEX($quoted) NOT IN (SELECT id FROM ($histories) AS histories)"
if ! prepared=$(sql -e 'XA RECOVER' 2>/dev/null); then
  row missing 'any prepared XA transactions' 'whether there are any is unknown, because XA RECOVER failed. MySQL needs the XA_RECOVER_ADMIN privilege'
elif [ -n "$prepared" ]; then row missing 'prepared XA transactions' 'a dump holds only what is committed'; fi
if is_galera; then
  sql -e "SELECT 'missing', CONCAT('the rows of table ', $table, ' on other members'), 'Galera replicates only InnoDB tables' $tables AND NOT engine <=> 'InnoDB'"
fi
sql -e "SELECT 'missing', CONCAT('the rows of table ', $table), 'they are stored elsewhere' $tables AND $external AND engine <> 'MRG_MyISAM';
  SELECT 'altered', CONCAT('the engine of table ', $table), CONCAT('a restore does not load ', engine, ', which could reach other servers')
    $tables AND $external AND engine <> 'MRG_MyISAM';
  SELECT 'missing', CONCAT('view ', $table), 'of the schema sys, only your tables are saved'
    FROM information_schema.views WHERE table_schema = 'sys' AND definer NOT LIKE '%.sys@localhost';
  SELECT 'missing', CONCAT('routine sys.', routine_name), 'of the schema sys, only your tables are saved'
    FROM information_schema.routines WHERE routine_schema = 'sys' AND definer NOT LIKE '%.sys@localhost';
  SELECT 'missing', CONCAT('event sys.', event_name), 'of the schema sys, only your tables are saved' FROM information_schema.events WHERE event_schema = 'sys';
  SELECT 'altered', CONCAT('the exact values of ', $table, '.', column_name), 'in the schema mysql, the dump rounds FLOAT to six digits'
    FROM information_schema.columns WHERE table_schema = 'mysql' AND data_type = 'float' AND table_name NOT IN ('engine_cost', 'server_cost', 'slave_master_info')"
find_largest
queries=$(sql --raw -e "$session SELECT CONCAT('SELECT ''altered'', CONCAT(''the exact values of '', CONVERT(0x', HEX(CONCAT($table, '.', column_name)),
  ' USING utf8mb4)), ''the dump loses the SQL types of some values in JSON'' FROM ', CONVERT($quoted USING utf8mb4), ' WHERE ',
  REPLACE(CONCAT('IF($json_fits, ', @lossy_json, ' AND ', @typed_json, ', FALSE)'), '^', CONVERT($column USING utf8mb4)), ' LIMIT 1;') $columns WHERE $dumped AND data_type = 'json'")
{ error=$(printf '%s\n' "$session $queries" | sql 2>&1 >&3) || { explain_error "$error"; exit 1; }; } 3>&1
