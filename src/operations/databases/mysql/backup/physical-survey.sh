# shellcheck shell=sh disable=SC2154
# Refuses a physical backup if it could not be restored completely, for example because some files are encrypted or lie
# outside the data directory.
refuse() { echo "$1" >&2; exit 1; }
if is_galera; then refuse 'Galera has no physical backup. Omit --physical'; fi
home=$(sql --raw -e 'SELECT @@datadir')
found=$(sql -e "SHOW GLOBAL VARIABLES WHERE Value NOT IN ('', '.', './', '$home', '${home%/}')
  AND Variable_name IN ('innodb_data_home_dir', 'innodb_log_group_home_dir', 'innodb_undo_directory', 'aria_log_dir_path')")
[ -z "$found" ] || refuse "${found%%"$tab"*} is not the data directory. Omit --physical"
case $version in
  *MariaDB*)
    engines="'InnoDB', 'Aria', 'MyISAM', 'MRG_MyISAM', 'CSV', 'ARCHIVE'"
    files='SELECT filename AS path FROM information_schema.innodb_sys_tablespaces'
    encrypted="SELECT plugin_name FROM information_schema.plugins WHERE plugin_type = 'ENCRYPTION' AND plugin_status = 'ACTIVE'" ;;
  *)
    [ -n "$(sql -e "SHOW GLOBAL VARIABLES LIKE 'clone_buffer_size'")" ] ||
      refuse 'a physical backup needs the clone plugin. Start MySQL with --plugin-load-add=mysql_clone.so'
    engines="'InnoDB'"
    files='SELECT path FROM information_schema.innodb_datafiles'
    encrypted="SELECT name FROM information_schema.innodb_tablespaces WHERE encryption = 'Y'" ;;
esac
found=$(sql -e "SELECT CONCAT('the engine of table ', $table, ' is ', engine) $tables AND engine NOT IN ($engines, 'MEMORY', 'BLACKHOLE') LIMIT 1;
  SELECT CONCAT(path, ' is outside the data directory') FROM ($files) AS files WHERE path LIKE '/%' AND LOCATE('$home', path) <> 1 LIMIT 1")
[ -z "$found" ] || refuse "a physical backup would be incomplete: $found. Omit --physical"
found=$(sql -e "$encrypted LIMIT 1")
[ -z "$found" ] || refuse "a restore has no keys for encrypted files ($found). Use --volumes only"
