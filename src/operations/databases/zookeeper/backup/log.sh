# shellcheck shell=sh
# Prints the transaction log $1 up to its last non-zero byte. ZooKeeper preallocates the file with zeros, and overwrites
# them with records. A plain copy could read zeros for the start of a record and then data for the rest, and ZooKeeper
# would refuse to load that copy. The server writes in order, so everything before a non-zero byte is final.
# First check that the whole file is readable, because the binary search below would mistake a read error for zeros.
cat "$1" >/dev/null || exit
low=0 high=$(wc -c <"$1")
while [ $((high - low)) -gt 1 ]; do
  middle=$(((low + high) / 2))
  found=$({ tail -c +$((middle + 1)) "$1" | head -c $((high - middle)) | tr -d '\0' | head -c 1 | wc -c; } 2>/dev/null)
  if [ "$found" -eq 0 ]; then high=$middle; else low=$middle; fi
done
# Always print the whole 16-byte header, although it ends with zeros.
head -c $((high > 16 ? high : 16)) "$1"
