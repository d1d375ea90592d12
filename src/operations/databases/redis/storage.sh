# shellcheck shell=sh disable=SC2154
# Prints three facts: persistent:true or persistent:false (omitted if unknown), directory=PATH, and the maxmemory value
# in the server's configuration file. If persistence is unknown, loads_snapshot:1 says that a save would settle it.

# Prints "=VALUE", or nothing if CONFIG is disabled or the setting does not exist.
setting() {
  cli CONFIG GET "$1" 2>/dev/null | {
    read -r setting_name && [ "$setting_name" = "$1" ] && { read -r setting_value; echo "=$setting_value"; }
  }
}

# Prints whether Redis saves an RDB file when it gets SIGTERM: true, false, or nothing if unknown. Without an
# append-only file, the latest writes survive a restart only through that save.
saves_at_shutdown() {
  case $persistence in *rdb_last_bgsave_status:err*) echo false; return ;; esac
  case $(setting shutdown-on-sigterm) in *nosave*) echo false; return ;; esac
  case $(setting save) in
    '') ;;
    =) echo false ;;
    # The result is unknown if PID 1 is a shell, because a shell may not pass SIGTERM on to Redis.
    *) case $(cat /proc/1/comm 2>/dev/null) in sh | ash | bash | dash | *.sh) ;; *) echo true ;; esac ;;
  esac
}

# Prints the value of the setting $1 in the configuration file. Unlike a value from CONFIG SET, which the running server
# may be using, the file's value survives a restart.
configured() {
  for file in "$(printf '%s\n' "$server" | tr -d '\r' | sed -n 's/^config_file://p')" ${CONFIG_FILES:-}; do
    [ -r "$file" ] || continue
    sed -nE 's/^[[:space:]]*'"$1"'[[:space:]]+"?([[:alnum:]]+).*/\1/p' "$file" | tail -n 1
    return
  done
}

appends_at_start() { echo "${PERDURE_APPENDONLY:-$(configured appendonly)}"; }

# Succeeds if someone may have run CONFIG SET since the server started. Redis 6 has one counter for all CONFIG commands,
# so on that version even this script's CONFIG GET looks like a possible change.
was_reconfigured() {
  case $(cli INFO commandstats) in *'cmdstat_config|set:'* | *cmdstat_config:*) ;; *) return 1 ;; esac
}

# Succeeds if the append-only files have less than the server has written, according to the INFO output in $1. Redis
# does not notice that a file was deleted, replaced or truncated, and keeps writing to it.
aof_is_short() {
  [ -r "${data_directory#=}" ] || return 1
  info_then=$1 missing=${1#*aof_current_size:} aof=$(setting appenddirname)
  missing=${missing%%[!0-9]*}
  if [ -n "$aof" ]; then set -- "${data_directory#=}/${aof#=}"/*.aof "${data_directory#=}/${aof#=}"/*.rdb "${data_directory#=}/${aof#=}"/*.incr
  else aof=$(setting appendfilename); set -- "${data_directory#=}/${aof#=}"; fi
  [ -e "$1" ] || return 0
  for part; do
    [ -e "$part" ] || continue
    bytes=$(stat -Lc %s "$part" 2>/dev/null) || return 1
    case $part:$bytes in *.rdb:0) return 0 ;; esac
    # After a truncation, Redis may write at its old offset, which leaves a hole of the same size.
    [ "$(head -c 1 "$part" 2>/dev/null | tr '\000' 0)" != 0 ] || return 0
    # Redis 7.0 does not count the base file that it writes at its first start.
    case $part:$info_then in *.rdb:*aof_base_size:0*) continue ;; esac
    missing=$((${missing:-0} - bytes))
  done
  [ "$missing" -gt 0 ]
}

persists() {
  # Look twice, because a rewrite may have just replaced the files.
  case $persistence in *aof_enabled:1*)
    if aof_is_short "$persistence" && aof_is_short "$(cli INFO persistence)"; then echo false; return; fi ;;
  esac
  case $persistence in
    *aof_enabled:1*aof_last_write_status:err*) echo false ;;
    # The AOF is on, and has not been rewritten since startup. So it was on from the start, because turning it on with
    # CONFIG SET would have triggered a rewrite.
    *aof_enabled:1*aof_rewrite_in_progress:0*aof_rewrite_scheduled:0*aof_last_rewrite_time_sec:-1*) echo true ;;
    *aof_enabled:1*)
      if [ "$(appends_at_start)" = yes ] || ! was_reconfigured || [ "$(saves_at_shutdown)" = true ]; then echo true; fi ;;
    # The AOF is off now. If the startup configuration turns it on, the next start ignores the RDB file and loads an
    # outdated AOF or nothing, so saving at shutdown would not help.
    *aof_enabled:0*) if [ "$(appends_at_start)" != yes ]; then saves_at_shutdown; fi ;;
  esac
}

persistence=$(cli INFO persistence) data_directory=$(setting dir)
persistent=$(persists)
echo "persistent:$persistent"
case $persistent:$persistence in :*aof_enabled:0*) [ "$(appends_at_start)" = yes ] || echo loads_snapshot:1 ;; esac
echo "directory$data_directory"
configured maxmemory | sed 's/^/configured_maxmemory:/'
