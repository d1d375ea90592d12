# shellcheck shell=sh disable=SC2154,SC2034
# Gives the loaded files a replication channel, so that the member never starts as a second primary. The first line of
# the input is mysqld-auto.cnf in Base64, the second is the row of relay-log.sh or empty, and the rest is SQL.
IFS= read -r persisted
IFS= read -r relay
binlog=''
# Without those paths, the relay log is discarded. The member starts a new one if it finds no record of any.
relay=$(printf '%s\n' "${relay:-$work/relay|$work/relay.index}" | sed "s/@host@/$(uname -n)/g")
set -- --skip-grant-tables --relay-log="${relay%|*}" --relay-log-index="${relay#*|}"
case $version in *MariaDB*) set -- "$@" --relay-log-info-file="$work/relay.info" ;; esac
start "$@"
# An error message could quote the statement, and with it the password.
sql 2>"$work/error" || { sed -n 's/ near .*//; /^ERROR/p' "$work/error" >&2; exit 1; }
stop
if [ -n "$persisted" ]; then
  (umask 027 && printf '%s\n' "$persisted" | base64 -d >"$datadir/mysqld-auto.cnf")
  own "$datadir/mysqld-auto.cnf"
  sync
fi
