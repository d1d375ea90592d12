# shellcheck shell=sh disable=SC2154,SC2034
# Gives the loaded files a replication channel, so that the member never starts as a second primary. The first line of
# the input is mysqld-auto.cnf in Base64, and the rest is SQL.
IFS= read -r persisted
binlog=''
# The names of the member's relay logs are unknown here. It starts new ones if it finds no record of any.
set -- --skip-grant-tables --relay-log="$work/relay" --relay-log-index="$work/relay.index"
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
