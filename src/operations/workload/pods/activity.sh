# shellcheck shell=sh
# Prints counters of the work that the container's processes and disks have done. It reads only /proc, and starts no
# program, so a stalled volume does not block it.
# Arguments: the word "activity", and the paths at which claims are mounted.
mounts=" $* "
for task in /proc/[0-9]*/task/*; do
  [ "${task##*/}" != $$ ] || continue
  read -r line <"$task/stat" || continue
  # shellcheck disable=SC2086
  set -- ${line##*) }
  bytes=0 waits=0
  while read -r name value; do
    case $name in ?char: | read_bytes:) bytes=$((bytes + value)) ;; esac
  done <"$task/io"
  while read -r name value; do
    [ "$name" != voluntary_ctxt_switches: ] || waits=$value
  done <"$task/status"
  echo "task ${task##*/} $1 $((${12} + ${13})) $bytes $waits"
done 2>/dev/null
devices=' '
while read -r _ _ device _ path _; do
  case $mounts in *" $path "*) devices="$devices$device " ;; esac
done </proc/self/mountinfo
# Only written sectors count. A disk that blocks writes can still complete reads, and the flushes of any `sync` on the node.
while read -r major minor _ _ _ _ _ _ _ written _; do
  case $devices in *" $major:$minor "*) echo "disk $major:$minor $written" ;; esac
done 2>/dev/null </proc/diskstats
exit 0
