# shellcheck shell=sh disable=SC2154
# Prints the first line of a backup: a comment with the settings that temporary-server.sh needs.
case $version in *MariaDB*) gtids="'OFF'" ;; *) gtids=@@gtid_mode ;; esac
settings=$(sql --raw -e "SELECT CONCAT_WS('|', @@lower_case_table_names, @@innodb_page_size, @@innodb_data_file_path, $gtids, IFNULL(@@log_bin_basename, ''))")
# The health check of MariaDB's official image logs in with .my-healthcheck.cnf, so save that file in the header.
probe=$(sql --raw -e 'SELECT @@datadir').my-healthcheck.cnf
if [ -r "$probe" ]; then probe=$(base64 <"$probe" | tr -d '\n'); else probe=''; fi
# On MySQL, read mysql.plugin instead of information_schema.plugins. MySQL counts a read of the latter as inserted rows,
# which would make an idle server look busy.
case $version in
  *MariaDB*) plugins='(SELECT plugin_name AS name, plugin_library AS dl FROM information_schema.plugins) AS plugins' ;;
  *) plugins=mysql.plugin ;;
esac
# The settings and plugins that decide which tables a server accepts, and how it stores and indexes them.
options=$(sql -e "$session SHOW GLOBAL VARIABLES WHERE Variable_name IN ('innodb_default_row_format', 'innodb_file_per_table', 'innodb_compression_algorithm',
    'innodb_ft_min_token_size', 'innodb_ft_max_token_size', 'innodb_ft_enable_stopword', 'ngram_token_size', 'ft_min_word_len', 'ft_max_word_len',
    'explicit_defaults_for_timestamp', 'div_precision_increment', 'default_week_format', 'aria_block_size', 'myisam_data_pointer_size', 'thread_stack');
  SELECT 'plugin_load_add', CONCAT(dl, ' --', LOWER(name), '=FORCE') FROM $plugins
  WHERE dl IS NOT NULL AND (name IN (SELECT engine $tables AND NOT $external) OR name LIKE 'provider%')")
# Add wsrep_on=OFF as a marker that tells load.sh that the source was a Galera cluster. The option has no effect on the
# server, because OFF is the default.
if is_galera; then options="$options
wsrep_on${tab}OFF"; fi
printf '%s\n' "-- perdure-mysql|$settings|$probe|$(printf '%s\n' "$options" | sed "s/^/--/; s/$tab/=/" | tr '\n' ' ')"
