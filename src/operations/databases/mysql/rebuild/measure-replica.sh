# shellcheck shell=sh disable=SC2154
# Only the applier pauses, and only until the snapshot has begun. The receiver goes on, and acknowledges commits.
case $version in *MariaDB*) replica=SLAVE source=MASTER ;; *) replica=REPLICA source=SOURCE ;; esac
applier="$replica SQL_THREAD"
resume() { sql -e "STOP $applier; START $applier" </dev/null; }
# This also runs if the command is killed, because its input then ends. The timer is for a command that is frozen.
(trap 'kill $!; exit 0' TERM; sleep 120 & wait $!; resume) </dev/null >/dev/null 2>&1 &
timer=$!
trap 'sql -e "STOP $applier; START $applier" </dev/null; kill $timer 2>/dev/null; wait' EXIT
trap 'exit 1' HUP INT PIPE TERM
sql -e "STOP $applier" </dev/null
echo paused
IFS='|' read -r file offset gtids
if [ -n "$file" ]; then until="${source}_LOG_FILE = '$file', ${source}_LOG_POS = $offset"; else until="SQL_AFTER_GTIDS = '$gtids'"; fi
[ -z "$file$gtids" ] || printf '%s\n' "START $applier UNTIL $until" | sql
has_arrived() {
  case $version:$file in
    *MariaDB*) [ "$(sql -e "SELECT MASTER_GTID_WAIT('$gtids', 1)")" = 0 ] ;;
    *:) [ "$(printf '%s\n' "SELECT WAIT_FOR_EXECUTED_GTID_SET('$gtids', 1)" | sql)" = 0 ] ;;
    *) place=$(sql --vertical --column-names -e 'SHOW REPLICA STATUS' | sed -nE 's/^ *(Relay_Source_Log_File|Exec_Source_Log_Pos): //p' | tr '\n' ' ')
      [ "$place" = "$file $offset " ] || { sleep 1; false; } ;;
  esac
}
rounds=0
until has_arrived </dev/null; do
  rounds=$((rounds + 1))
  [ $rounds -lt 60 ] || { echo "it did not reach the primary's position within a minute" >&2; exit 1; }
done
scan "START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT 'begun';" |
  { read -r id && read -r _ && resume && { kill $timer 2>/dev/null || :; } && collect "$id"; }
trap 'wait' EXIT
