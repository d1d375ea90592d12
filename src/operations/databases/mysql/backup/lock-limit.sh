# shellcheck shell=sh disable=SC2154,SC2034,SC2317
# within_lock_limit SECONDS PROGRAM OPTION...: runs a program that has no option to limit its wait for a lock. It is killed
# once the server has not answered it for that long while a session waits for a lock. The server then withdraws its request.
# watchdog.sh tells on what the program is blocked, and whether it has run since the last round.
within_lock_limit() (
  most=$1 silent=0
  shift
  find_harm() {
    silent=$((switches == switches_before ? silent + 1 : 0))
    case $channel in *pipe* | *futex* | *sleep*) silent=0 ;; esac
    [ "$silent" -ge "$most" ] || return 0
    sessions=$(sql -e 'SHOW PROCESSLIST') || return
    if printf '%s\n' "$sessions" | grep -qE "${tab}Waiting for (.* lock|table flush)$tab"; then
      harm="it had waited $most seconds for a lock. Back up again after the schema change"
    fi
  }
  (launcher='exec' && connect "$@") &
  watch_process $!
)
