# shellcheck shell=sh disable=SC2154
home=$(sql --raw -e 'SELECT @@datadir')
row directory "${home%/}"
row version "${version%%-*}"
case $version in
  *MariaDB*) files='SELECT filename AS path FROM information_schema.innodb_sys_tablespaces' ;;
  *) files='SELECT path FROM information_schema.innodb_datafiles' ;;
esac
sql -e "$session
  SELECT 'holds', CONCAT('account ', user, '@', host), SHA2(CONCAT_WS(' ', HEX(authentication_string), HEX(super_priv), HEX(select_priv)), 256)
  FROM mysql.user WHERE user NOT IN ('healthcheck', 'mariadb.sys', 'PUBLIC') AND user NOT LIKE 'mysql.%';
  SELECT 'holds', CONCAT('database ', schema_name), '' FROM information_schema.schemata
  WHERE schema_name NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys') AND schema_name NOT LIKE '#mysql50#%';
  SELECT DISTINCT 'holds', CONCAT('the ', engine, ' tables of database ', table_schema), '' $tables AND engine IS NOT NULL;
  SELECT 'holds', 'the setting lower_case_table_names', @@lower_case_table_names"
# Before MariaDB 10.6, this table has no file names. The .isl files below show the same.
sql -e "SELECT 'obstacle', CONCAT(path, ' is outside the data directory') FROM ($files) AS files WHERE path LIKE '/%' AND LOCATE(@@datadir, path) <> 1" 2>/dev/null || :
set +f
for link in "$home"* "$home"*/*; do
  case $link in *.sock) ;; *.isl) row obstacle "$link leads outside the data directory" ;; *) [ ! -L "$link" ] || row obstacle "$link is a symbolic link" ;; esac
done
variables=$(sql -e 'SHOW GLOBAL VARIABLES')
printf '%s\n' "$variables" | while IFS=$tab read -r name value; do
  case $name in
    innodb_data_home_dir | innodb_log_group_home_dir | innodb_undo_directory | aria_log_dir_path)
      case ${value%/} in '' | . | "${home%/}") ;; *) row obstacle "$name is not the data directory" ;; esac ;;
    character_set_server | collation_server | sql_mode | time_zone | system_time_zone | tx_isolation | transaction_isolation | max_connections | \
      max_allowed_packet | wait_timeout | log_bin | binlog_format | gtid_mode | sync_binlog | innodb_flush_log_at_trx_commit | innodb_buffer_pool_size | \
      event_scheduler | skip_name_resolve | explicit_defaults_for_timestamp | have_ssl | require_secure_transport | default_storage_engine | read_only | \
      local_infile | log_bin_trust_function_creators | innodb_ft_min_token_size | innodb_snapshot_isolation | innodb_strict_mode | slow_query_log)
      row setting "$name" "$value" ;;
  esac
done
