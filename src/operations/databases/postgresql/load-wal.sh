# shellcheck shell=sh
umask 077
cd "$PGDATA/pg_wal" || exit 1
while read -r file size block first count; do
  case $file in */*) echo "$file is not a WAL file" >&2; exit 1 ;; esac
  dd of="$file" bs="$block" seek="$first" count="$count" iflag=fullblock conv=notrunc status=none
  truncate -s "$size" "./$file"
done
