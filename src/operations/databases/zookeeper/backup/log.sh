# shellcheck shell=sh
# Prints the transaction log $1 without its padding of zeros. The server keeps writing into the padding, so a copy of
# the whole file could have a gap within a record. The server would refuse to load such a copy. It writes in order, so
# everything before a non-zero byte is final. The script first checks that the whole file is readable, because the
# search for the padding would mistake an unreadable part for zeros.
cat "$1" >/dev/null || exit
low=0 high=$(wc -c <"$1")
while [ $((high - low)) -gt 1 ]; do
  middle=$(((low + high) / 2))
  found=$({ tail -c +$((middle + 1)) "$1" | head -c $((high - middle)) | tr -d '\0' | head -c 1 | wc -c; } 2>/dev/null)
  if [ "$found" -eq 0 ]; then high=$middle; else low=$middle; fi
done
# Always print the whole 16-byte header, although it ends with zeros.
head -c $((high > 16 ? high : 16)) "$1"
