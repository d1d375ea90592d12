# shellcheck shell=sh
# Without -f, sync waits for every file system of the node.
flush() { sync -f "$1" 2>/dev/null || sync; }

# keep_flushing PID: flushes the present directory's file system every second, until it gets SIGTERM or PID exits.
keep_flushing() {
  stopped=
  trap 'stopped=1; kill $!' TERM
  sync -f /dev/null || return 0
  while [ -z "$stopped" ] && kill -0 "$1"; do
    sleep 1 &
    wait $! || break
    sync -f . || return 3
  done
  wait || :
}

# flushing COMMAND...: runs a command that fills the present directory. The disk works meanwhile, so that a flush
# afterwards has little left to do. Linux reports a failed write to one flush only, so that fails the command.
flushing() {
  read -r flushing_pid _ </proc/self/stat
  keep_flushing "$flushing_pid" >/dev/null 2>&1 &
  flushing_pid=$! flushing_status=0
  "$@" || flushing_status=$?
  kill "$flushing_pid" 2>/dev/null || :
  wait "$flushing_pid" 2>/dev/null || [ $? != 3 ] || { echo "the volume of $PWD could not be written" >&2; return 1; }
  return "$flushing_status"
}
