# shellcheck shell=sh disable=SC2154,SC2034,SC2030,SC2031
# Functions shared by MySQL and MariaDB.
as_admin
quoted() { printf "'%s'" "$(printf '%s\n' "$1" | LC_ALL=C sed "s/[\\\\']/&&/g")"; }
user=$(quoted "$account")

# Runs SQL statements without letting them appear in the query logs or in the client's error output.
execute() {
  printed=$(printf '%s\n' "SET sql_mode = '', sql_log_off = 1, long_query_time = 3600, group_concat_max_len = 65536;" "$1" | sql --raw 2>&1) ||
    fail "$(printf '%s\n' "$printed" | sed -n 's/ near .*//; /^ERROR/p')"
  printf '%s\n' "$printed"
}

# identify ROUTE PASSWORD: logs in, and prints the user@host entry that the server matched, or the error. ROUTE is
# "local" or an address to connect to.
identify() (
  username=$account defaults=--no-defaults MYSQL_PWD=$2
  if [ "$1" = local ]; then set --; else socket=''; set -- --host="$1"; fi
  # From 11.4, MariaDB's client would otherwise refuse a server without TLS, or with a certificate from a private CA.
  [ "$flavor:$tls" != mariadb: ] || tls=--skip-ssl-verify-server-cert
  sql "$@" -e "SELECT CONCAT('account ', CURRENT_USER())" 2>&1
)

try() {
  case $(identify "$@") in *"account $account@"*) echo accepted ;; *'ERROR 1045'*) echo rejected ;; *) echo unknown ;; esac
}

# inspect_server STATEMENT: prints which passwords the server accepts, and how replication uses the account. STATEMENT
# is the SQL that lists the replication channels, such as SHOW REPLICA STATUS.
inspect_server() {
  routes local "$pod_address"
  channels=$(sql --vertical --column-names -e "$1") || exit
  [ -n "$channels" ] || echo writable
  if printf '%s\n' "$channels" | sed -nE 's/^ *(Master|Source)_User: //p' | grep -qxF -- "$account"; then
    echo follows
    if printf '%s\n' "$channels" | grep -qE '^ *(Connection_name|Channel_Name): .'; then echo 'obstacle it has named replication channels'; fi
  fi
  execute "SELECT 'replica' FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%' AND user = $user"
}

# reconnect THREADS STATEMENT: stops the given replication threads, runs STATEMENT, and starts the threads again. They
# are started even if the statement fails.
reconnect() {
  (execute "STOP $1; $2")
  changed=$?
  execute "START $1" && [ "$changed" = 0 ]
}
