# shellcheck shell=sh disable=SC2154
# The dump reads one InnoDB snapshot.

# The dump program cannot lift sql_select_limit, and would silently skip the objects past it.
limit=$(sql -e 'SELECT @@global.sql_select_limit')
if [ ${#limit} -lt 9 ]; then
  objects=$(sql -e 'SELECT (SELECT COUNT(*) FROM information_schema.schemata) + (SELECT COUNT(*) FROM information_schema.tables)
    + (SELECT COUNT(*) FROM information_schema.routines) + (SELECT COUNT(*) FROM information_schema.triggers)
    + (SELECT COUNT(*) FROM information_schema.events)')
  [ "$limit" -ge "$objects" ] ||
    { echo "the global sql_select_limit of $limit would cut the dump short. Raise it to at least $objects, or use --physical" >&2; exit 1; }
fi
case $version in *MariaDB*) ;; *) set -- --set-gtid-purged=OFF ;; esac
# Leave out the tables that hold the source's replication state. If the restore replaced those tables, the replicas of
# the restored server would stop replicating.
for name in gtid_executed gtid_slave_pos slave_master_info slave_relay_log_info slave_worker_info replication_group_member_actions \
  replication_group_configuration_version replication_asynchronous_connection_failover replication_asynchronous_connection_failover_managed \
  wsrep_cluster wsrep_cluster_members wsrep_streaming_log wsrep_allowlist; do
  set -- "$@" --ignore-table="mysql.$name"
done
# The server lists any directory in its data directory as a schema, such as lost+found or an NFS server's .snapshot. If
# it would not have chosen the directory's name, it adds the prefix #mysql50#. No server can create such a schema.
foreign=$(sql --raw -e "$session SELECT schema_name FROM information_schema.schemata WHERE schema_name LIKE '#mysql50#%'")
while IFS= read -r name; do
  case $name:$version in ?*:*MariaDB*) set -- "$@" --ignore-database="$name" ;; esac
done <<FOREIGN
$foreign
FOREIGN
if [ -n "$foreign" ]; then
  used=$(sql --raw -e "$session SELECT name FROM (SELECT table_schema AS name FROM information_schema.tables
    UNION SELECT routine_schema FROM information_schema.routines UNION SELECT event_schema FROM information_schema.events) AS used
    WHERE name LIKE '#mysql50#%' LIMIT 1")
  [ -z "$used" ] ||
    { echo "schema $used could not be restored under that name. Run ALTER DATABASE with UPGRADE DATA DIRECTORY NAME on it" >&2; exit 1; }
fi
dump=$(command -v "$flavor-dump" || command -v mysqldump) || { echo 'the image has no mariadb-dump or mysqldump' >&2; exit 1; }

# definitions OPTION...: runs the dump program on all schemas, and on the user's tables in sys, which --all-databases
# leaves out.
definitions() (
  set -- --single-transaction --hex-blob --max-allowed-packet=1G "$@"
  within_lock_limit "$lock_seconds" "$dump" --all-databases "$@" || exit
  names=$(sql --raw -e "$session SELECT table_name $tables AND table_schema = 'sys' ORDER BY 1") || exit
  [ -n "$names" ] || exit 0
  echo 'CREATE DATABASE IF NOT EXISTS sys; USE sys;'
  # The dump program rejects this option without --all-databases.
  for option; do shift; case $option in --ignore-database=*) ;; *) set -- "$@" "$option" ;; esac; done
  printf '%s\n' "$names" | while IFS= read -r name; do within_lock_limit "$lock_seconds" "$dump" "$@" --skip-routines --skip-events -- sys "$name" || exit; done
)
schema() {
  text=$(definitions "$@" --no-data --routines --events --triggers --skip-comments) || return
  printf '%s\n' "$text" | LC_ALL=C sed -E '/^(SELECT|DO) SETVAL/d; s/ AUTO_INCREMENT=[0-9]+//'
}
# Renames are not isolated by the snapshot. If two tables swap names during the dump, one table's rows are saved under
# the other's name. To detect that, two things are compared before and after the dump:
# - The RENAME and ALTER statement counters. They miss a rename that was already waiting for its lock at the start.
# - The name of each table ID. This misses a table that was renamed and then renamed back.
case $version in *MariaDB* | 5.*) dictionary=innodb_sys_tables ;; *) dictionary=innodb_tables ;; esac
table_ids() {
  sql -e "$session SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_rename_table', 'Com_alter_table');
    SELECT table_id, name FROM information_schema.$dictionary WHERE name NOT LIKE '%#sql%'"
}
rows() {
  listing="SELECT id, ordinal_position AS n, CONVERT(data_type USING utf8mb4) AS type, IF($dumped, CONVERT($column USING utf8mb4), NULL) AS c,
    CONVERT(data_type USING utf8mb4) RLIKE 'char|text|binary|blob|geom|point|linestring|polygon|vector' AS is_bytes $columns WHERE NOT engine <=> 'MEMORY'"
  if [ "$loads_history" = TRUE ]; then
    listing="$listing UNION ALL SELECT id, n, 'period', IF(n = -2, since, till), 0 FROM ($histories) AS histories, (SELECT -2 AS n UNION SELECT -1) AS ends"
    echo '/*M!101100 SET system_versioning_insert_history = 1 */;'
  fi
  find_largest
  # Snapshots do not cover sequences. They are read last, so that their values are ahead of every dumped row.
  statements=$(printf '%s\n' "$session SET @largest = $largest, @json_fits = '$json_fits'; ${ROWS_SQL%@columns@*}$listing${ROWS_SQL#*@columns@}
    SELECT CONCAT('SELECT CONCAT(', QUOTE(CONCAT('!DO SETVAL(', name, ', ')), ', next_not_cached_value, '', 0);'') FROM ', name, ';')
    FROM (SELECT CONVERT($quoted USING utf8mb4) AS name FROM information_schema.tables WHERE table_type = 'SEQUENCE') AS sequences" | sql --raw)
  echo "SET NAMES utf8mb4; SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', time_zone = '+00:00', foreign_key_checks = 0;"
  case $version in *MariaDB*) echo 'SET check_constraint_checks = 0;' ;; esac
  # The sed script needs a placeholder byte. 0xff is safe, because it cannot occur in an SQL identifier.
  script=$(printf '%s\n' "$ROWS_SED" | LC_ALL=C sed "s/@tab@/$tab/g; s/@spare@/$(printf '\377')/g")
  for attempt in $attempts; do
    begin=$(begin_snapshot "$attempt") || continue
    { failed=$({
      printf '%s\n' "$session SET character_set_results = binary; SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ;
        $begin SAVEPOINT unlocked; $statements" 2>/dev/null |
        { sql --quick --unbuffered --binary-mode --skip-reconnect --skip-force --skip-raw --skip-binary-as-hex --max-allowed-packet=1G 2>&4 || echo 'the client failed' >&4; } |
        if read -r place; then { record_snapshot "$place" </dev/null && LC_ALL=C sed "$script"; } >&3 || echo 'the output failed'
        else echo 'no snapshot was taken'; fi
    } 4>&1); } 3>&1
    case $failed in *'no snapshot was taken'*) ;; *'the client failed'* | *'the output failed'*) break ;; *) return 0 ;; esac
  done
  explain_error "$failed"
  return 1
}

# A Galera member first has to apply the writes that other members have acknowledged.
if is_galera; then sql -e 'SET wsrep_sync_wait = 1; BEGIN; COMMIT'; fi
# A table that is already locked is found before anything is read.
probes=$(sql --raw -e "$session SELECT CONCAT('SELECT 1 FROM ', CONVERT($quoted USING utf8mb4), ' LIMIT 0;') $tables AND NOT $external")
case $(printf '%s\n' "$session $probes" | sql 2>&1) in
  *'ERROR 1205'*) echo "a table has been locked for $lock_seconds seconds. Back up again after the schema change" >&2; exit 1 ;;
esac
ids_before=$(table_ids)
schema_before=$(schema "$@")
# Write the dump in three steps:
# - The dump program writes the definitions, and the rows of the `mysql` schema, which holds the accounts.
# - The function `rows` writes all other rows.
# - The dump program writes the triggers. They come last, so that loading the rows does not fire them.
definitions "$@" --routines --events --skip-triggers --where="HEX(DATABASE()) = HEX('mysql')"
rows
definitions "$@" --no-create-db --no-create-info --no-data --skip-routines --skip-events --triggers
schema_after=$(schema "$@")
ids_after=$(table_ids)
renamed=$(printf '%s\n' "$ids_before" "$ids_after" | LC_ALL=C sort -u | cut -f 1 | uniq -d)
if [ -n "$renamed" ] || [ "$schema_before" != "$schema_after" ]; then
  echo 'the schema changed during the dump, so rows may be missing. Back up again after the schema change' >&2
  exit 1
fi
echo "SELECT 'perdure-end';"
