# shellcheck shell=sh disable=SC2154
# Fails if this server may have taken writes. A promotion leaves the history file of a later timeline than the argument.
for file in pg_wal/*.history; do
  [ -e "$file" ] || continue
  file=${file#*/}
  [ $((0x${file%.*})) -le "$1" ] || { echo "it has been promoted to timeline $((0x${file%.*}))" >&2; exit 1; }
done
state=$(control 'Database cluster state')
case $state in 'shut down in recovery' | 'in archive recovery') exit ;; esac
# A copy that has not started yet still has its leader's state.
[ -e backup_label ] || [ -e standby.signal ] || { echo "its state is \"$state\", which is that of a leader" >&2; exit 1; }
