# shellcheck shell=sh disable=SC2154
# Deleting these paths is safe because the volumes are new. They can hold only what an init container has created.
rm -rf "$rdb" "$aof" "$aofDirectory"
mkdir -p "${rdb%/*}/"
cat >"$rdb"
# Diskless replication appends 40 hexadecimal digits after the RDB file's end marker and checksum. Cut them off. The
# file also serves as the AOF (see below), where the server would read the digits as commands.
if [ "$(tail -c 49 "$rdb" | od -An -N1 -tx1)" = ' ff' ] && [ "$(tail -c 40 "$rdb" | tr -cd 0-9a-f | wc -c)" -eq 40 ]; then
  dd if=/dev/null of="$rdb" bs=1 seek=$(($(wc -c <"$rdb") - 40)) 2>/dev/null
fi
# With appendonly on, the server ignores the RDB file and loads only the AOF. An AOF may be in RDB format, so provide
# the same file under both names. finish.sh removes the AOF if the server did not use it.
ln "$rdb" "$aof" 2>/dev/null || cp "$rdb" "$aof"
own "$rdb" "$aof"
sync
