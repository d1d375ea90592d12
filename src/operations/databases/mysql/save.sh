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
# A rename bypasses the snapshot: the dump would hold another table's old rows under that name. The counter misses ALTER TABLE and
# a statement that is already waiting for its lock, and the IDs miss a rename that is undone.
case $version in *MariaDB* | 5.*) dictionary=innodb_sys_tables ;; *) dictionary=innodb_tables ;; esac
table_ids() {
  sql -e "SHOW GLOBAL STATUS LIKE 'Com_rename_table'; SELECT table_id, name FROM information_schema.$dictionary WHERE name NOT LIKE '%#sql%'"
}
before=$(table_ids)
connect "$dump" --all-databases --single-transaction --routines --events --triggers --hex-blob --max-allowed-packet=1G "$@"
after=$(table_ids)
renamed=$(printf '%s\n' "$before" "$after" | LC_ALL=C sort -u | cut -f 1 | uniq -d)
[ -z "$renamed" ] || { echo 'a table was renamed during the dump, so rows may be missing. Back up again after the schema change' >&2; exit 1; }
