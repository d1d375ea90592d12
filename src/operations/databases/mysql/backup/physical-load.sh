# shellcheck shell=sh disable=SC2154
# Unpacks and recovers the files, and removes the source's replication state. Every member gets the same new GTID
# history, so that the members can replicate from each other.
# That history must not be empty. The restored data is in no binary log, so a new, empty replica would appear to be in
# sync without it. The history therefore has one placeholder transaction, marked as purged. An empty replica asks for
# that transaction, and gets an error.
: >"$work/results"
case $version in
  *MariaDB*)
    mbstream -x -C "$datadir"
    "$(command -v mariadb-backup || command -v mariabackup)" --no-defaults --prepare --target-dir="$datadir" </dev/null >"$work/log" 2>&1 || fail
    for file in "$datadir/xtrabackup_binlog_info" "$datadir/mariadb_backup_binlog_info"; do
      [ ! -e "$file" ] || row perdure-snapshot "$(cut -f 3 "$file")" >"$work/results"
    done
    # Remove the backup tool's metadata files. They describe the source, and would collide with the files of the next
    # backup.
    for file in "$datadir"/xtrabackup_* "$datadir"/mariadb_backup_* "$datadir/backup-my.cnf"; do [ ! -f "$file" ] || rm "$file"; done
    first="'0-4294967294-1'"
    reset="${binlog:+RESET MASTER; SET GLOBAL gtid_binlog_state = $first;} SET GLOBAL gtid_slave_pos = $first;" ;;
  *)
    mkdir "$datadir/.perdure"
    # tar sets the mode and time of the directory that it unpacks into. The current user may not be allowed to do that
    # to the root of a volume, so unpack into a subdirectory.
    tar -C "$datadir/.perdure" --no-same-owner -xf -
    mv "$datadir/.perdure"/* "$datadir"
    rmdir "$datadir/.perdure"
    case $version in *'Ver 8.'[01].*) logs=MASTER ;; *) logs='BINARY LOGS AND GTIDS' ;; esac
    reset="SELECT 'perdure-snapshot', REPLACE($logged, CHAR(10), ''); RESET REPLICA ALL; RESET $logs;"
    [ "$gtids" != ON ] || reset="$reset SET GLOBAL gtid_purged = CONCAT(BIN_TO_UUID(UNHEX(LEFT(SHA2('$token', 256), 32))), ':1');" ;;
esac
own -R "$datadir"
start --skip-grant-tables --relay-log="$work/old-relay"
case $version in *MariaDB*) ;; *)
  # Reset each replication channel by name, because a plain RESET REPLICA ALL skips the channels of Group Replication.
  reset="$(sql -e "SELECT CONCAT('RESET REPLICA ALL FOR CHANNEL ', QUOTE(channel_name), ';') FROM mysql.slave_master_info") $reset" ;;
esac
sql -e "$reset SELECT 'perdure-logged', $logged" >>"$work/results"
stop
