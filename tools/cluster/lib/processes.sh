# shellcheck shell=bash
# Background processes. Each is recorded with its start time, so that a reused PID is never signalled.

start_time() { sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | cut -d' ' -f20; }

start_process() { # NAME COMMAND...
  local name=$1
  shift
  setsid "$@" >>"$STATE/log/$name.log" 2>&1 </dev/null &
  echo "$! $(start_time $!)" >"$STATE/pid/$name"
  disown
}

pid_of() { # NAME; fails unless the process is running
  local pid started
  [ -s "$STATE/pid/$1" ] || return 1
  read -r pid started <"$STATE/pid/$1"
  [ "$(start_time "$pid")" = "$started" ] && echo "$pid"
}

stop_process() { # NAME
  local pid
  if pid=$(pid_of "$1"); then kill -KILL "$pid" || true; fi
  rm -f "$STATE/pid/$1"
}

wait_for() { # COMMAND...
  local deadline=$((SECONDS + 300))
  until "$@" >/dev/null 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || fail "timed out waiting for: $*"
    sleep 0.5
  done
}
