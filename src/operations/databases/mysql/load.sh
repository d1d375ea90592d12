# shellcheck shell=sh disable=SC2154
# Loads the dump into a new data directory, with a temporary server that has no network. The load is written to the binary log,
# so that empty replicas can copy it. The server has a new identity, and no replication source.
datadir=$(location datadir) work=/perdure-restore/mysql
IFS='|' read -r magic case_names page_size data_file gtids binlog probe options
[ "$magic" = '-- perdure-mysql' ] || { echo 'the data is not a MySQL or MariaDB backup' >&2; exit 1; }
PATH=$PATH:/usr/sbin
server=$(command -v "${flavor}d" || command -v mysqld)
client=$(command -v "$flavor" || command -v mysql)
unset MYSQL_PWD MYSQL_HOST
mkdir -p "$datadir" "$work" ${binlog:+"${binlog%/*}"}
# shellcheck disable=SC2086
set -- --no-defaults --datadir="$datadir" --tmpdir="$work" --lower-case-table-names="$case_names" --innodb-page-size="$page_size" \
  --innodb-data-file-path="$data_file" $options
if [ "$(id -u)" = 0 ]; then
  owner=$(id -un mysql 2>/dev/null || echo root)
  chown "$owner" "$datadir" "$work" ${binlog:+"${binlog%/*}"}
  set -- "$@" --user="$owner"
fi
fail() { tail -n 5 "$work/log" >&2; exit 1; }
case $("$server" --version) in
  *MariaDB*)
    "$(command -v mariadb-install-db || command -v mysql_install_db)" "$@" --skip-test-db --auth-root-authentication-method=normal \
      </dev/null >"$work/log" 2>&1 || fail ;;
  *)
    "$server" "$@" --initialize-insecure </dev/null >"$work/log" 2>&1 || fail
    set -- "$@" --loose-mysqlx=OFF
    [ "$gtids" != ON ] || set -- "$@" --gtid-mode=ON --enforce-gtid-consistency=ON ;;
esac
if [ -n "$binlog" ]; then set -- "$@" --log-bin="$binlog"; else set -- "$@" --skip-log-bin; fi
# A table may have been created under more lenient settings than the defaults, if only in one session.
set -- "$@" --innodb-strict-mode=OFF --loose-restrict-fk-on-non-standard-key=OFF --loose-innodb-read-only-compressed=OFF
# A replica skips events that have its own server ID.
"$server" "$@" --skip-networking --socket="$work/socket" --pid-file="$work/pid" --server-id=4294967294 --event-scheduler=OFF \
  --max-allowed-packet=1G --log-bin-trust-function-creators --sync-binlog=0 --innodb-flush-log-at-trx-commit=0 </dev/null >"$work/log" 2>&1 &
pid=$!
trap '[ -z "$pid" ] || kill "$pid"' EXIT
sql() { "$client" --no-defaults --user=root --socket="$work/socket" --binary-mode --max-allowed-packet=1G "$@"; }
until sql -e 'SELECT 1' </dev/null >/dev/null 2>&1; do
  kill -0 "$pid" 2>/dev/null || fail
  sleep 1
done
# Replicas need the last statement to notice the accounts. check-values.sh reads what the dump's queries print.
{ cat; printf '\nFLUSH PRIVILEGES;\n'; } | sql --batch --skip-column-names >"$work/results"
kill "$pid"
wait "$pid" || fail
pid=''
if [ -n "$probe" ]; then
  (umask 077 && printf '%s\n' "$probe" | base64 -d >"$datadir/.my-healthcheck.cnf")
  [ -z "${owner:-}" ] || chown "$owner" "$datadir/.my-healthcheck.cnf"
fi
sync
