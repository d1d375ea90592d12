# shellcheck shell=sh disable=SC2154
# Fails unless a replica can continue from a dump of this server.
refuse() { echo "$1" >&2; exit 1; }
case $version in
  *MariaDB*) log_status='SHOW MASTER STATUS' ;;
  5.* | 8.0.1[0-9]* | 8.0.2[0-2]*) refuse 'MySQL 8.0.23 or later is required' ;;
  8.[01].*) log_status='SHOW MASTER STATUS' ;;
  *) log_status='SHOW BINARY LOG STATUS' ;;
esac
[ "$log_bin" = 1 ] || refuse 'it has no binary log'
status=$(sql --vertical --column-names -e "$log_status")
if printf '%s\n' "$status" | grep -qE '^ *Binlog_(Do|Ignore)_DB: .'; then
  refuse 'its binary log is filtered, so a replica would keep outdated copies of the other schemas'
fi
sql -e 'XA RECOVER' >/dev/null
