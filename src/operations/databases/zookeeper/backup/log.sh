# shellcheck shell=sh
# Prints the transaction log $1 without its padding. The server overwrites those zeros in order, so all that precedes a byte that
# is not zero is final. A copy of the whole file could have a gap within a record, and the server would refuse to load it.
# The search would take an unreadable part for padding, so the file is read once first.
cat "$1" >/dev/null || exit
low=0 high=$(wc -c <"$1")
while [ $((high - low)) -gt 1 ]; do
  middle=$(((low + high) / 2))
  found=$({ tail -c +$((middle + 1)) "$1" | head -c $((high - middle)) | tr -d '\0' | head -c 1 | wc -c; } 2>/dev/null)
  if [ "$found" -eq 0 ]; then high=$middle; else low=$middle; fi
done
# The header has 16 bytes, and ends with zeros.
head -c $((high > 16 ? high : 16)) "$1"
