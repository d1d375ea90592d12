# shellcheck shell=sh disable=SC2154
# Keeps the binary log for a replica that is down, if the server would remove it within a day. The former expiry returns
# when the lease ends or lapses, or when the volume is about to fill up.
day=86400
# A server without this variable counts its expiry in whole days.
expiry=$(sql -e "SHOW GLOBAL VARIABLES LIKE 'binlog_expire_logs_seconds'" </dev/null) || exit 1
expiry=${expiry##*[!0-9]}
if [ "${expiry:-0}" = 0 ] || [ "$expiry" -ge $day ]; then
  sh -c "$LEASE" && echo intact
  exit
fi
log=$(sql -e 'SELECT @@log_bin_basename' </dev/null) || exit 1
sql -e "SET GLOBAL binlog_expire_logs_seconds = $day" </dev/null || exit 1
# A server that crashes starts with its own expiry. It purges by modification time, and stops at the first file that is
# too young, so dating the oldest closed file ahead keeps the log for a quarter of an hour even then.
oldest=$(sql -e 'FLUSH BINARY LOGS; SHOW BINARY LOGS' </dev/null 2>/dev/null | { read -r name _ && echo "${log%/*}/$name"; })
{ [ -f "$oldest" ] && touch -c -d "@$(($(date +%s) + 900))" "$oldest" && sync "$oldest"; } 2>/dev/null
LEASE_DIRECTORY=${log%/*} sh -c "$LEASE"
touch -c "$oldest" 2>/dev/null
sql -e "SET GLOBAL binlog_expire_logs_seconds = IF(@@binlog_expire_logs_seconds = $day, $expiry, @@binlog_expire_logs_seconds)" \
  </dev/null && echo intact
