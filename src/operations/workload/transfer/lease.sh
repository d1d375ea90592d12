# shellcheck shell=sh disable=SC2154,SC2034
# Runs a command unless the client ends the lease in time. The client renews it with empty lines, and ends it with "end".
# Arguments: the seconds to wait for each line, a directory whose volume must not fill up (or ""), and the command.
command -v sleep >/dev/null || { echo 'the container has no sleep' >&2; exit 1; }
patience=$1
note_volume "$2"
shift 2
find_harm() {
  stalled=0
  [ -z "$volume" ] || check_volume
  [ "$rounds" -lt "$patience" ] || harm="Perdure did not respond for $patience s"
}
exec 3<&0
echo begun
while :; do
  (read -r word <&3 || exit 1; [ "$word" != end ] || exit 3) &
  watch_process $!
  case $? in 0) ;; 3) echo ended; exit 0 ;; *) break ;; esac
done
"$@" </dev/null >/dev/null 2>&1 3<&-
