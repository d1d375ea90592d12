# shellcheck shell=sh
# Writes the epoch files and myid of a restored member. $2 is the epoch, and $3 is the member's ID. myid must be written
# here, because Bitnami's image creates it only in an empty data directory.
snapshots=$(location snapshots) logs=$(location logs) myid=$(location myid)
printf %s "$2" >"$snapshots/currentEpoch"
printf %s "$2" >"$snapshots/acceptedEpoch"
[ -z "$3" ] || [ -s "$myid" ] || echo "$3" >"$myid"
[ "$(id -u)" != 0 ] || chown -R "$(stat -c %u:%g "${snapshots%/*}/")" "$snapshots" "$logs" "$myid" 2>/dev/null || :
sync
