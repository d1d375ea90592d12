# shellcheck shell=sh
# $2 is the epoch, and $3 this member's ID, which Bitnami's image writes only into an empty data directory.
snapshots=$(location snapshots) logs=$(location logs) myid=$(location myid)
printf %s "$2" >"$snapshots/currentEpoch"
printf %s "$2" >"$snapshots/acceptedEpoch"
[ -z "$3" ] || [ -s "$myid" ] || echo "$3" >"$myid"
[ "$(id -u)" != 0 ] || chown -R "$(stat -c %u:%g "${snapshots%/*}/")" "$snapshots" "$logs" "$myid" 2>/dev/null || :
sync
