# shellcheck shell=sh disable=SC2154
# Prints where the WAL ends. After a clean shutdown, its last record is the checkpoint that the control file names.
state=$(control 'Database cluster state')
[ "$state" = 'shut down' ] || { echo "the server did not shut down cleanly: its state is \"$state\"" >&2; exit 1; }
term=$(control "Latest checkpoint's TimeLineID") lsn=$(control 'Latest checkpoint location')
at=$(((0x${lsn%/*} << 32) + 0x${lsn#*/}))
file=$(printf pg_wal/%08X%08X%08X "$term" $((at >> 32)) $((at % 4294967296 / size)))
length=$(od -An -tu4 -j $((at % size)) -N4 "$file")
end=$((at + length))
# A record that continues on the next page has that page's header in it. The first header of a segment is longer.
[ $((at % 8192 + length)) -le 8192 ] || end=$((end + (end / size > at / size ? 40 : 24)))
echo "{\"term\": $term, \"position\": $(((end + 7) / 8 * 8))}"
