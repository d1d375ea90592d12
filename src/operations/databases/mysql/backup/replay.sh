# shellcheck shell=sh disable=SC2154
# Applies the relay log that relay-log.ts built. The server's replication thread does the work, because MySQL's official
# image has no mysqlbinlog. The output has the position that the server reached, and any notes for the user.
own "$work/archived"
set -- --server-id=4294967293 --relay-log="$work/relay" --relay-log-index="$work/relay.index"
case $version in
  *MariaDB*)
    # Log in with a temporary account instead of using --skip-grant-tables, under which MariaDB cannot create scheduled
    # events. The account is dropped before anything is replayed.
    account=perdure_replay MYSQL_PWD=Pw-1$(od -An -N12 -tx1 /dev/urandom | tr -d ' ')
    export MYSQL_PWD
    printf '%s\n' 'SET sql_log_bin = 0;' "GRANT ALL ON *.* TO $account@localhost IDENTIFIED BY '$MYSQL_PWD';" >"$work/account.sql"
    own "$work/account.sql"
    begin="DROP USER $account@localhost"
    start "$@" --init-file="$work/account.sql" --log-slave-updates --slave-ddl-exec-mode=STRICT --master-info-file="$work/master.info" --relay-log-info-file="$work/relay.info"
    sql -e "CHANGE MASTER TO MASTER_USE_GTID = no, MASTER_HOST = 'unused.invalid'; FLUSH LOCAL RELAY LOGS"
    source=MASTER wait=MASTER_POS_WAIT finish="SET GLOBAL gtid_slave_pos = $logged;" ;;
  *)
    # Load the grant tables, because replayed statements that change accounts need them.
    begin='FLUSH PRIVILEGES'
    start "$@" --skip-grant-tables --replica-parallel-workers=1
    sql -e "CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'unused.invalid'; FLUSH LOCAL RELAY LOGS"
    source='REPLICATION SOURCE' wait=SOURCE_POS_WAIT finish='' ;;
esac
read -r relay <"$work/relay.index"
mv "$work/archived" "$relay"
# Run everything in one session. $begin drops the temporary account (MariaDB) or turns authentication on (MySQL). A new
# login may then fail, but an open session keeps its privileges.
# Only the SQL thread is started, so the server never connects to a replication source.
sql <<SQL
SET sql_log_bin = 0;
CHANGE $source TO RELAY_LOG_FILE = '${relay##*/}', RELAY_LOG_POS = 4;
$begin;
START $replica SQL_THREAD;
DO $wait('perdure.000002', 4);
STOP $replica;
RESET $replica ALL;
$finish
SELECT 'perdure-logged', $logged;
SELECT 'note', CONCAT('event ', event_schema, '.', event_name, ' is disabled, as on a replica. To run it, use ALTER EVENT with ENABLE')
  FROM information_schema.events WHERE status LIKE '%SIDE_DISABLED';
XA RECOVER;
SQL
stop
sed -n "/\[ERROR\]/s/^/error$tab/p" "$work/log"
