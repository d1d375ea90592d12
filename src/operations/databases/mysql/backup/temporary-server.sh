# shellcheck shell=sh disable=SC2154,SC2034
# Defines `start` and `stop` for a temporary server that runs on the restored files, with networking off. The server's
# settings come from the backup's header. The load stage reads that header from stdin, and saves it for later stages.
datadir=$(location datadir) work=/perdure-restore/mysql
mkdir -p "$work"
[ "$stage" != load ] || { IFS= read -r header && (umask 077 && printf '%s\n' "$header" >"$work/header"); }
IFS='|' read -r magic case_names page_size data_file gtids binlog probe options <"$work/header"
[ "$magic" = '-- perdure-mysql' ] || { echo 'the data is not a MySQL or MariaDB backup' >&2; exit 1; }
PATH=$PATH:/usr/sbin
server=$(command -v "${flavor}d" || command -v mysqld)
client=$(command -v "$flavor" || command -v mysql)
version=$("$server" --version)
case $version in
  *MariaDB*) logged=@@gtid_binlog_pos replica=SLAVE ;;
  *) logged=@@global.gtid_executed replica=REPLICA ;;
esac
unset MYSQL_PWD MYSQL_HOST
mkdir -p "$datadir" ${binlog:+"${binlog%/*}"}
owner='' pid=''
[ "$(id -u)" != 0 ] || owner=$(id -un mysql 2>/dev/null || echo root)
own() { [ -z "$owner" ] || chown "$owner" "$@"; }
own "$datadir" "$work" ${binlog:+"${binlog%/*}"}
fail() { tail -n 5 "$work/log" >&2; exit 1; }
# on_files PROGRAM OPTION...: replaces the current shell with PROGRAM, so call this function in a subshell.
on_files() {
  program=$1
  shift
  # shellcheck disable=SC2086
  exec "$program" --no-defaults --datadir="$datadir" --tmpdir="$work" --lower-case-table-names="$case_names" --innodb-page-size="$page_size" \
    --innodb-data-file-path="$data_file" $options ${owner:+--user="$owner"} "$@" </dev/null >"$work/log" 2>&1
}
sql() {
  "$client" --no-defaults --user="${account:-root}" --socket="$work/socket" --binary-mode --max-allowed-packet=1G --batch --skip-column-names \
    --init-command="SET lock_wait_timeout = $lock_seconds, innodb_lock_wait_timeout = $lock_seconds" "$@"
}
trap '[ -z "$pid" ] || { kill "$pid"; wait "$pid"; }' EXIT
start() {
  [ "$gtids" != ON ] || set -- "$@" --gtid-mode=ON --enforce-gtid-consistency=ON
  if [ -n "$binlog" ]; then set -- "$@" --log-bin="$binlog"; else set -- "$@" --skip-log-bin; fi
  # Turn off strict table checks, which could reject a table that the source accepted. Copying the source's global
  # settings would not be enough, because the session that created the table may have relaxed the checks for itself.
  set -- "$@" --innodb-strict-mode=OFF --loose-restrict-fk-on-non-standard-key=OFF --loose-innodb-read-only-compressed=OFF
  # MySQL 8.4 turns this plugin off, and would then stop at the first statement for an account that uses it.
  case $version in *' Ver 8.4.'*) set -- "$@" --loose-mysql-native-password=ON ;; esac
  # Use a server ID that no member is likely to have, because a replica skips binary log events that carry its own
  # server ID.
  on_files "$server" --skip-networking --loose-mysqlx=OFF --socket="$work/socket" --pid-file="$work/pid" --server-id=4294967294 --event-scheduler=OFF \
    --max-allowed-packet=1G --log-bin-trust-function-creators --sync-binlog=0 --innodb-flush-log-at-trx-commit=0 \
    --loose-skip-slave-start --loose-skip-replica-start --loose-group-replication=OFF --loose-performance-schema=OFF "$@" &
  pid=$!
  until sql -e 'SELECT 1' </dev/null >/dev/null 2>&1; do
    kill -0 "$pid" 2>/dev/null || fail
    sleep 1
  done
}
stop() {
  kill "$pid"
  wait "$pid" || fail
  pid=''
  if [ -n "$probe" ]; then
    (umask 077 && printf '%s\n' "$probe" | base64 -d >"$datadir/.my-healthcheck.cnf")
    own "$datadir/.my-healthcheck.cnf"
  fi
  sync
}
