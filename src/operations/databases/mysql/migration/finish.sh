# shellcheck shell=sh disable=SC2154
# $1 is the data directory. $2 is set if MariaDB's system tables are from an earlier series.
rm "$1/.perdure-adopted" || { echo 'the entrypoint has replaced the copied files' >&2; exit 1; }
[ -z "$2" ] || connect "$(command -v mariadb-upgrade || command -v mysql_upgrade)" --skip-write-binlog --silent >&2
# The official image's health check logs in with this file, and its account was in the empty database.
if [ -r "$1/.my-healthcheck.cnf" ]; then
  password=$(sed -n "/^password=/{s///;s/'/''/g;p;}" "$1/.my-healthcheck.cnf")
  for host in 127.0.0.1 ::1 localhost; do
    printf '%s\n' "SET sql_log_bin = 0, sql_mode = 'NO_BACKSLASH_ESCAPES'; CREATE USER IF NOT EXISTS healthcheck@'$host' IDENTIFIED BY '$password';"
  done | sql --binary-mode
fi
