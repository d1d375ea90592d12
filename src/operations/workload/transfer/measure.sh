# shellcheck shell=sh
# Runs a command, and measures the data that flows into or out of it. The data's length and SHA-256, and the command's
# exit status, are reported on stderr.
# Arguments: a tag that starts each report line, the direction, and the command. The direction is "in" to measure the
# command's input, "out" to measure its output, or "none" to measure the output and discard it.
# $perdure_filter may name a command that compresses the output or decompresses the input.
# With $perdure_only_size, the output is only counted.
perdure_tag=$1 perdure_direction=$2
shift 2
report() { printf '\n%s %s\n' "$perdure_tag" "$*" >&2; }
# Prefer OpenSSL for speed. It uses the CPU's SHA instructions, and most builds of sha256sum do not.
if openssl dgst -sha256 </dev/null >/dev/null 2>&1; then checksum() { openssl dgst -sha256 -r; }
elif command -v sha256sum >/dev/null; then checksum() { sha256sum; }
else report lacks sha256sum; exit 0; fi
for perdure_program in cat tee wc; do command -v $perdure_program >/dev/null || { report lacks $perdure_program; exit 0; }; done

# Copies stdin to stdout, and reports the data's size and checksum. $1 is a prefix for the names in the report.
# tee sends extra copies to descriptors 4 and 5, which it must open through /proc. Both are pipes that this shell
# creates, because the container's user may lack permission to open the container runtime's pipes.
measure() {
  {
    { { tee /proc/self/fd/4 /proc/self/fd/5 >&3 && report "$1copied"; } 4>&1 | report "$1sha256" "$(checksum)"; } 5>&1 | report "$1size" "$(wc -lc)"
  } 3>&1
}
filter() { $perdure_filter; report wire exit $?; }
relay() {
  if [ -n "${perdure_only_size:-}" ]; then report size "$(wc -lc)"; report copied; report sha256
  elif [ -z "${perdure_filter:-}" ]; then measure ''
  elif [ "$perdure_direction" = in ]; then filter | measure ''
  else measure '' | filter | measure 'wire '; fi
}

if [ "$perdure_direction" = in ]; then
  relay | { "$@" >/dev/null && cat >/dev/null; report exit $?; }
  exit 0
fi
[ "$perdure_direction" = out ] || exec >/dev/null
{ "$@" </dev/null; report exit $?; } | relay | cat &
# A runtime may drop output that is unread when the process exits (kubernetes#124571), so wait until the client confirms
# that it has all the output.
if ! read -r _; then
  # The client has disconnected. containerd keeps stdout open without reading it, so the command would block forever.
  # Break the pipeline by killing its last process, `cat`.
  # If `cat` has already exited, its PID may have been reused, so kill the process only if this shell is its parent. The
  # process name is not checked, because a newly forked child may not have executed `cat` yet.
  read -r perdure_self _ </proc/self/stat
  read -r _ _ _ perdure_parent _ 2>/dev/null <"/proc/$!/stat" && [ "$perdure_parent" = "$perdure_self" ] && kill -KILL $!
fi
wait 2>/dev/null
