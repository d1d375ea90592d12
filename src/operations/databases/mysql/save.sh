# shellcheck shell=sh disable=SC2154
# The first line is a comment with the settings that load.sh needs. The dump reads one InnoDB snapshot, and blocks no writes.
case $version in
  *MariaDB*) gtids="'OFF'" ;;
  *) gtids=@@gtid_mode && set -- --set-gtid-purged=OFF ;;
esac
# These tables describe the source's replication. A replica of the restored server would stop if they were replaced.
for name in gtid_executed gtid_slave_pos slave_master_info slave_relay_log_info slave_worker_info replication_group_member_actions \
  replication_group_configuration_version replication_asynchronous_connection_failover replication_asynchronous_connection_failover_managed; do
  set -- "$@" --ignore-table="mysql.$name"
done
dump=$(command -v "$flavor-dump" || command -v mysqldump) || { echo 'the image has no mariadb-dump or mysqldump' >&2; exit 1; }
settings=$(sql --raw -e "SELECT CONCAT_WS('|', @@lower_case_table_names, @@innodb_page_size, @@innodb_data_file_path, $gtids, IFNULL(@@log_bin_basename, ''))")
# The probes of MariaDB's official image log in with this file.
probe=$(sql --raw -e 'SELECT @@datadir').my-healthcheck.cnf
if [ -r "$probe" ]; then probe=$(base64 <"$probe" | tr -d '\n'); else probe=''; fi
printf '%s\n' "-- perdure-mysql|$settings|$probe"
connect "$dump" --all-databases --single-transaction --routines --events --triggers --hex-blob --max-allowed-packet=1G "$@"
