# shellcheck shell=sh disable=SC2154,SC2086
# The table $2 of the keyspace `system` records the ranges that have been streamed. With "list", prints when each of
# its SSTables was written. With "forget", deletes them and stops the server, which still has them open.
for directory in $directories; do
  for file in "$directory/system/$2"-*/*-Data.db; do
    [ -e "$file" ] || continue
    if [ "$1" = list ]; then stat -c %Y "$file" || exit; else rm "$file" && rm -f "${file%Data.db}"* || exit; fi
  done
done
[ "$1" = list ] || kill -TERM "$(basename "$server")"
