# shellcheck shell=sh disable=SC2154
# Works on the copied files with a server that has no port. The variables describe the server of this container's image.
work=/perdure-upgrade snapshot=perdure-migrated.rdb
unset REDISCLI_AUTH VALKEYCLI_AUTH
cli() { "$(command -v valkey-cli || command -v redis-cli)" -s "$work/socket" "$@"; }
fail() { echo "$1: $(grep ' # ' "$work/log" | grep -v WARNING | tail -n 3 | sed 's/.* # //' | tr '\n' ' ')" >&2; exit 1; }
start() {
  for module in $modules; do set -- "$@" --loadmodule "$module"; done
  "$(command -v valkey-server || command -v redis-server)" --port 0 --unixsocket "$work/socket" --dir "$copy" --save '' \
    --databases "${databases:-16}" --auto-aof-rewrite-percentage 0 "$@" </dev/null >"$work/log" 2>&1 &
  pid=$!
  trap 'kill "$pid" 2>/dev/null || :' EXIT
  until [ "$(cli PING 2>/dev/null)" = PONG ]; do
    kill -0 "$pid" 2>/dev/null || fail "${unloadable:-the data cannot be loaded}"
    sleep 0.1
  done
}
save_and_stop() {
  [ "$(cli SAVE)" = OK ] || fail 'the data cannot be saved'
  cli SHUTDOWN NOSAVE >/dev/null 2>&1 || :
  wait "$pid"
}

# Turns whichever files the source used into one snapshot.
read_old() {
  if [ "$appends" = 1 ]; then
    [ -e "$copy/${aofDirectory:-appendonlydir}" ] || [ -e "$copy/$aof" ] || { echo 'the append-only file is missing' >&2; exit 1; }
    start --dbfilename "$snapshot" --appendonly yes --appendfilename "$aof" ${aofDirectory:+--appenddirname "$aofDirectory"}
  else
    [ ! -e "$copy/$rdb" ] || mv "$copy/$rdb" "$copy/$snapshot"
    start --dbfilename "$snapshot"
  fi
  horizon=0
  [ -z "$(cli COMMAND INFO PEXPIRETIME)" ] || horizon=$((($(cli TIME | head -n 1) + 900) * 1000))
  echo "$horizon" >"$copy/perdure-horizon"
  print_keys "$horizon"
  save_and_stop
  rm -rf "${copy:?}/$rdb" "${copy:?}/$aof" "${copy:?}/${aofDirectory:-appendonlydir}"
}

# $1 is set if the snapshot is from Redis 7.4 or later, and this is Valkey. The two encode the types of format 11 alike,
# so the file gets that version, and a checksum of zero, which means none. Any newer type stops the load.
adopt() {
  if [ -n "$1" ]; then
    printf 0011 | dd of="$copy/$snapshot" bs=1 seek=5 conv=notrunc 2>/dev/null
    dd if=/dev/zero of="$copy/$snapshot" bs=1 count=8 seek=$(($(wc -c <"$copy/$snapshot") - 8)) conv=notrunc 2>/dev/null
    unloadable='Valkey cannot load what Redis added after 7.2, such as hash fields with an expiry'
    start --dbfilename "$snapshot"
    save_and_stop
  fi
  [ "$(id -u)" != 0 ] || chown -R "$(stat -c %u:%g "$copy")" "$copy"
  rm -rf "${target:?}/$rdb" "${target:?}/$aof" "${target:?}/${aofDirectory:-appendonlydir}"
  # A server with an append-only file ignores its snapshot, but accepts a snapshot as that file.
  if [ "$appends" = 1 ]; then mv "$copy/$snapshot" "$target/$aof"; else mv "$copy/$snapshot" "$target/$rdb"; fi
  each_entry "$copy" bring
  rm -rf "$copy"
  flush "$target"
}
bring() { case $2 in "$rdb" | "$aof" | "${aofDirectory:-appendonlydir}") ;; *) [ -e "$target/$2" ] || mv "$1" "$target/" ;; esac; }

"$@"
