# shellcheck shell=sh disable=SC2154
# Fails unless the binary log still has everything after the position $1.
file=${1%%|*}
if [ -n "$file" ]; then
  logs=$(sql -e 'SHOW BINARY LOGS')
  printf '%s\n' "$logs" | cut -f 1 | grep -qxF -- "$file" && exit 0
else
  kept=$(printf '%s\n' "SELECT GTID_SUBSET(@@global.gtid_purged, '${1##*|}') AND GTID_SUBSET('${1##*|}', @@global.gtid_executed)" | sql)
  [ "$kept" != 1 ] || exit 0
fi
echo 'it has purged the binary log that follows the dump' >&2
exit 1
