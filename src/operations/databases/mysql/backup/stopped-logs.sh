# shellcheck shell=sh disable=SC2154
# Lists the binary logs of a server that has stopped. A flag in a file's first event says whether it was closed.
row time "$(date -u +%Y-%m-%dT%H:%M:%S.000Z)"
for file in "$binlog".[0-9]*; do
  row file "$file" "$(stat -c %s "$file")" $(($(od -An -tu1 -j21 -N1 "$file") & 1))
done
