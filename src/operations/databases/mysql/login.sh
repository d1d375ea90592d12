# shellcheck shell=sh disable=SC2154,SC2034
# Finds a way to log in to the local server. Tries the Unix socket first, unless the DataPolicy sets a port or TLS.
# Expects $flavor to be mysql or mariadb. Defines `connect PROGRAM` and `sql`, and sets $version and $log_bin.
client=$(command -v "$flavor" || command -v mysql) || { echo "the image has no $flavor client" >&2; exit 1; }
secret PERDURE_USERNAME MARIADB_ROOT_USER MYSQL_ROOT_USER MARIADB_MASTER_ROOT_USER MYSQL_MASTER_ROOT_USER
username=${secret:-root}
secret "${PERDURE_PASSWORD_VARIABLE:-PERDURE_PASSWORD}" PERDURE_PASSWORD MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD \
  MARIADB_MASTER_ROOT_PASSWORD MYSQL_MASTER_ROOT_PASSWORD MYSQL_PWD
# If a password was found above, tell the client to ignore option files such as ~/.my.cnf. A password in such a file
# would override MYSQL_PWD.
defaults=${secret:+--no-defaults} socket='' tls='' launcher=''
export MYSQL_PWD="$secret"
if [ -z "${PERDURE_PORT:-}${PERDURE_TLS:-}" ] && [ -r /proc/net/unix ]; then
  while read -r _ _ _ flags _ _ _ path; do
    case $flags$path in *mysqlx*) ;; 00010000/*mysql* | 00010000/*maria*) [ ! -S "$path" ] || socket=$path ;; esac
  done </proc/net/unix
fi
# Use the first value that is a number. If a Service is named mysql, Kubernetes sets MYSQL_PORT to a URL.
for port in "${PERDURE_PORT:-}" "${MARIADB_PORT_NUMBER:-}" "${MYSQL_PORT_NUMBER:-}" "${MYSQL_TCP_PORT:-}" "${MYSQL_PORT:-}" 3306; do
  case $port in '' | *[!0-9]*) ;; *) break ;; esac
done
# Verify the server's certificate against the CA, but skip the host name check, because the certificate does not name
# the loopback address.
ca=${PERDURE_TLS_CA:-}
[ "${PERDURE_TLS_INSECURE:-}" != true ] || ca=''
case $flavor:${PERDURE_TLS:-}:$ca in
  mariadb:true:) tls='--ssl --skip-ssl-verify-server-cert' ;;
  mariadb:true:*) tls=--ssl ;;
  mariadb:false:*) tls=--skip-ssl ;;
  mysql:true:) tls=--ssl-mode=REQUIRED ;;
  mysql:true:*) tls=--ssl-mode=VERIFY_CA ;;
  mysql:false:*) tls='--ssl-mode=DISABLED --get-server-public-key' ;;
esac
connect() {
  program=$1
  shift
  if [ -n "$socket" ]; then set -- --host=localhost --protocol=socket --socket="$socket" "$@"
  else set -- --host=127.0.0.1 --protocol=tcp --port="$port" ${ca:+--ssl-ca="$ca"} \
    ${PERDURE_TLS_CERT:+--ssl-cert="$PERDURE_TLS_CERT"} ${PERDURE_TLS_KEY:+--ssl-key="$PERDURE_TLS_KEY"} "$@"; fi
  # shellcheck disable=SC2086
  $launcher "$program" $defaults $tls --user="$username" --loose-default-character-set=utf8mb4 "$@"
}
session_limits="SET sql_select_limit = 18446744073709551615, lock_wait_timeout = $lock_seconds, innodb_lock_wait_timeout = $lock_seconds"
sql() { connect "$client" --connect-timeout=3 --init-command="$session_limits" --batch --skip-column-names "$@"; }
probe() { answer=$(sql -e "SELECT CONCAT_WS(' ', 'perdure-server', @@skip_networking + 0, @@log_bin + 0, @@version)" 2>&1); }
option() { printf '%s\n' "$server_options" | sed -n "s/^--$1=//p" | tail -n 1; }
# Tries the socket that the server's command line or option files name. If the DataPolicy sets a port, the server must
# have that port.
probe_configured_socket() {
  [ "${PERDURE_TLS:-}" != true ] || return
  for process in /proc/[0-9]*; do
    { read -r name <"$process/comm"; } 2>/dev/null || continue
    case $name in mysqld | mariadbd) server_options=$(tr '\0' '\n' <"$process/cmdline") ;; *) continue ;; esac
    files=$(printf '%s\n' "$server_options" | sed -nE '2{/^--(no-defaults|defaults-.*file=)/p;}')
    server_options=$(echo --port=3306; my_print_defaults ${files:+"$files"} client-server server mysqld "$flavor" "${flavor}d" 2>/dev/null; printf '%s\n' "$server_options")
    [ -z "${PERDURE_PORT:-}" ] || [ "$(option port)" = "$port" ] || continue
    socket=$(option socket)
    if [ -S "$socket" ] && probe; then return 0; fi
  done
  return 1
}
if ! probe; then
  first=$answer
  # An account such as root@127.0.0.1 can log in only over TCP, and root@localhost often only through the Unix socket.
  if ! { if [ -n "$socket" ]; then socket='' && probe; else probe_configured_socket; fi; }; then
    case $first in *'Access denied'*) first="$first (set spec.connection.secret in the DataPolicy)" ;; esac
    printf '%s\n' "$first" >&2
    exit 1
  fi
fi
answer=${answer##*perdure-server }
version=${answer#? ? } log_bin=${answer#? }
log_bin=${log_bin%% *}
# Reject a server that has networking turned off. The official images run such a temporary server while they initialize
# a new data directory.
[ "${answer%% *}" = 0 ] || { echo 'the server is starting up: it does not accept network connections yet' >&2; exit 1; }
