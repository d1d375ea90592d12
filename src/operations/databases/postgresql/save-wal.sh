# shellcheck shell=sh
# Prints ranges of pages from pg_wal. A line "FILE FILE-SIZE BLOCK-SIZE FIRST-BLOCK BLOCKS" precedes each range.
# Sending pages costs an idle database almost nothing. To send whole segments, every run would have to force PostgreSQL
# to start a new segment.
# The first segment of a new timeline is sent from its start. That includes the pages that PostgreSQL copied into it
# from the old timeline's last segment.
had=$1 at=$2 term=$3 to=$4
size=${size:-$(sql -d postgres -c "select pg_size_bytes(current_setting('wal_segment_size'))")}
cd pg_wal || exit 1
history=/dev/null
if [ "$term" -gt 1 ]; then
  history=$(printf %08X.history "$term"); bytes=$(wc -c <"$history")
  echo "$history $bytes $bytes 0 1"; cat "$history"
fi
while [ "$at" -lt "$to" ]; do
  start=$((at / size * size)); next=$((start + size)); timeline=
  while read -r parent end _; do
    case $parent in [0-9]*) ;; *) continue ;; esac
    if [ $(((0x${end%/*} << 32) + 0x${end#*/})) -lt $next ]; then timeline=; else : "${timeline:=$parent}"; fi
  done <"$history"
  [ "${timeline:=$term}" -le "$had" ] || at=$start
  file=$(printf %08X%08X%08X "$timeline" $((start >> 32)) $((start % 4294967296 / size)))
  first=$(((at - start) / 8192)); count=$((((to < next ? to : next) - start + 8191) / 8192 - first))
  echo "$file $size 8192 $first $count"
  # PostgreSQL renames a segment before reusing it, so a segment that still exists was copied intact.
  { dd if="$file" bs=8192 skip=$first count=$count status=none && [ -e "$file" ]; } ||
    { echo "pg_wal/$file is gone: raise wal_keep_size, and take a new backup" >&2; exit 1; }
  at=$next
done
