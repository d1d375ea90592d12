# shellcheck shell=sh disable=SC2154
# Applies the relay logs that replay-input.ts sends, one at a time. The server's replication thread does the work, because
# MySQL's official image has no mysqlbinlog. The file `replayed` gets the position that the server reached, its contents
# at the marker, and any notes for the user.
exec >"$work/replayed"
read -r step bytes
[ "$step" != end ] || exit 0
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
    start "$@" --init-file="$work/account.sql" --log-slave-updates --slave-ddl-exec-mode=STRICT \
      --loose-slave-connections-needed-for-purge=0 --master-info-file="$work/master.info" --relay-log-info-file="$work/relay.info"
    channel="MASTER_USE_GTID = no, MASTER_HOST = 'unused.invalid'"
    # MariaDB does not log a replayed transaction that changes nothing, so ask the replication thread for its position.
    source=MASTER position=@@gtid_slave_pos wait=MASTER_POS_WAIT finish="SET GLOBAL gtid_slave_pos = $logged;" state=@@gtid_binlog_state ;;
  *)
    # Load the grant tables, because replayed statements that change accounts need them.
    begin='FLUSH PRIVILEGES'
    start "$@" --skip-grant-tables --replica-parallel-workers=1
    channel="SOURCE_HOST = 'unused.invalid'"
    source='REPLICATION SOURCE' position=$logged wait=SOURCE_POS_WAIT finish='' state="REPLACE($logged, CHAR(10), '')" ;;
esac

# Run everything in one session. $begin drops the temporary account (MariaDB) or turns authentication on (MySQL). A new
# login may then fail, but an open session keeps its privileges.
rm -f "$work/queries" "$work/answers" "$work/batch"
mkfifo "$work/queries" "$work/answers"
sql --unbuffered --skip-reconnect <"$work/queries" >"$work/answers" &
exec 7>"$work/queries" 8<"$work/answers"
# The client may fill its output pipe before it has read all of the SQL, so write and read at the same time.
ask() {
  printf '%s\n' "$1 SELECT 'perdure-answered';" >&7 &
  while IFS= read -r line <&8; do
    [ "$line" != perdure-answered ] || { wait $!; return; }
    printf '%s\n' "$line"
  done
  return 1
}

# Empty replicas copy the restored data from the server's own binary log. Keep that log, unless the replayed
# transactions would take more than half of the volume's spare room.
# What a standby has replayed earlier counts too.
total=0 purges=''
[ -z "$is_resumed" ] || total=$(stat -c %s "$binlog".[0-9]* | awk '{ sum += $1 } END { printf "%.0f", sum }')
make_room() {
  [ -n "$purges" ] || [ $(($(stat -f -c '%a * %S' "${binlog%/*}") - $(wc -c <"$work/batch"))) -lt "$total" ] || return 0
  [ -n "$purges" ] || row note 'the binary log was purged during the replay to make room, so an empty replica cannot copy the data from it. If you need that, restore to a larger volume'
  purges=true
  newest=$(ask 'FLUSH LOCAL BINARY LOGS; FLUSH LOCAL ENGINE LOGS; SHOW BINARY LOGS;' | tail -n 1 | cut -f 1)
  # MariaDB keeps a file until InnoDB has flushed its transactions.
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    [ "$(ask "PURGE BINARY LOGS TO '$newest'; SHOW BINARY LOGS;" | wc -l)" -gt 1 ] || break
    ask 'DO SLEEP(0.2);'
  done
}
# Only the SQL thread is started, so the server never connects to a replication source.
apply() {
  ask "CHANGE $source TO $channel; FLUSH LOCAL RELAY LOGS;"
  read -r relay <"$work/relay.index"
  own "$work/batch"
  mv "$work/batch" "$relay"
  ask "CHANGE $source TO RELAY_LOG_FILE = '${relay##*/}', RELAY_LOG_POS = 4;"
  failed=''
  while :; do
    applied=$(ask "START $replica SQL_THREAD; SELECT $wait('perdure.000002', 4) >= 0; STOP $replica;")
    [ "$applied" != 1 ] || break
    # Error 1118 (row size too large) depends on the session's innodb_strict_mode, which is not logged. Strict mode
    # rejects wide tables, but it also makes ALTER TABLE reclaim the room of dropped columns. Try the other mode once.
    previous=$failed failed=$(ask "SELECT 'after', $position;")
    [ "$failed" != "$previous" ] || break
    case $(ask "SHOW $replica STATUS;") in *"${tab}1118${tab}Error "*) ;; *) break ;; esac
    ask 'SET GLOBAL innodb_strict_mode = NOT @@global.innodb_strict_mode;'
  done
  ask "RESET $replica ALL; SET GLOBAL innodb_strict_mode = OFF;"
}

ask "$session SET sql_log_bin = 0; $begin;"
while [ "$step" != end ]; do
  case $step in
    append)
      dd bs="$bytes" count=1 iflag=fullblock status=none >>"$work/batch"
      total=$((total + bytes)) ;;
    apply)
      make_room
      apply
      [ "$applied" = 1 ] || { cat >/dev/null; break; } ;;
    measure)
      scans=$(ask "$list_scans")
      ask "$begin_scans $scans $end_scans SELECT 'marker', 'reached';" ;;
  esac
  read -r step bytes
done
ask "SELECT 'applied', REPLACE($position, CHAR(10), ''); $finish SELECT 'state', $state;
  SELECT 'note', CONCAT('event ', event_schema, '.', event_name, ' is disabled, as on a replica. To run it, use ALTER EVENT with ENABLE')
    FROM information_schema.events WHERE status LIKE '%SIDE_DISABLED';
  XA RECOVER;"
exec 7>&-
stop
sed -n "/\[ERROR\]/s/^/error$tab/p" "$work/log"
