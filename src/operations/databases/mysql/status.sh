# shellcheck shell=sh disable=SC2154
# Prints the server's replication status and settings as XML. server.ts parses the output.
group='SELECT member_id, member_host, member_state, member_role, member_version FROM performance_schema.replication_group_members;'
case $version in
  *MariaDB*) replication='SHOW ALL SLAVES STATUS;' ;;
  5.*) replication='SHOW SLAVE STATUS;' ;;
  8.0.1[0-9]* | 8.0.2[01]*) replication="SHOW SLAVE STATUS; $group" ;;
  *) replication="SHOW REPLICA STATUS; $group" ;;
esac
if [ "$log_bin" != 0 ]; then
  # A commit that waits for space holds the lock that SHOW BINARY LOGS needs. It also has a GTID, which a restart drops.
  log=$(sql -e "SELECT @@log_bin_basename FROM information_schema.processlist WHERE state LIKE 'Waiting for % space' LIMIT 1")
  [ -z "$log" ] || { echo "its commits wait, because there is no space left in ${log%/*}" >&2; exit 1; }
  replication="$replication SHOW BINARY LOGS;"
fi
# Read the GTID variables with SELECT, because SHOW VARIABLES truncates long values.
case $version in
  *MariaDB*) executed='@@gtid_binlog_pos AS gtid_binlog_pos, @@gtid_slave_pos AS gtid_slave_pos, @@gtid_binlog_state AS gtid_binlog_state' ;;
  *) executed='@@global.gtid_executed AS gtid_executed' ;;
esac
sql --xml --column-names -e "$replication SELECT @@version AS version, $executed;
  SELECT MAX(time) AS locked_seconds FROM information_schema.processlist WHERE state IN ('Waiting for global read lock', 'Waiting for backup lock');
  SHOW GLOBAL STATUS WHERE Variable_name = 'Slaves_connected' OR Variable_name LIKE 'Rpl_semi_sync%status' OR Variable_name LIKE 'Rpl_semi_sync%clients';
  SHOW GLOBAL VARIABLES WHERE Variable_name LIKE 'rpl_semi_sync%' OR Variable_name IN
  ('server_id', 'server_uuid', 'datadir', 'read_only', 'tx_read_only', 'transaction_read_only', 'innodb_read_only',
  'log_bin', 'gtid_mode', 'wsrep_on', 'group_replication_group_name',
  'group_replication_single_primary_mode')"
