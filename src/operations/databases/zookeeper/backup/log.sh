# shellcheck shell=sh
# Prints the transaction log $1 while the server may be writing to it. ZooKeeper fills a new log with zeros, and then
# overwrites them with records. A plain copy races with those writes: it could get zeros for the first half of a record,
# and data for the second half. ZooKeeper would refuse to load that copy.
#
# So this script finds the last non-zero byte by binary search, and copies up to there. The server writes in order, so
# everything before that byte is final.
#
# First check that the whole file is readable, because the search would mistake a read error for zeros.
cat "$1" >/dev/null || exit
low=0 high=$(wc -c <"$1")
while [ $((high - low)) -gt 1 ]; do
  middle=$(((low + high) / 2))
  found=$({ tail -c +$((middle + 1)) "$1" | head -c $((high - middle)) | tr -d '\0' | head -c 1 | wc -c; } 2>/dev/null)
  if [ "$found" -eq 0 ]; then high=$middle; else low=$middle; fi
done
# Always print the whole 16-byte header, although it ends with zeros.
head -c $((high > 16 ? high : 16)) "$1"
