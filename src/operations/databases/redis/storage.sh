# shellcheck shell=sh
# Prints persistent:true or persistent:false, or neither if that is unknown, and directory=PATH.

# Prints "=VALUE", or nothing if CONFIG is disabled or the setting does not exist.
setting() {
  cli CONFIG GET "$1" 2>/dev/null | {
    read -r setting_name && [ "$setting_name" = "$1" ] && { read -r setting_value; echo "=$setting_value"; }
  }
}

# Without an append-only file the latest writes survive only if Redis saves when it gets SIGTERM.
saves_at_shutdown() {
  case $persistence in *rdb_last_bgsave_status:err*) echo false; return ;; esac
  case $(setting shutdown-on-sigterm) in *nosave*) echo false; return ;; esac
  case $(setting save) in
    '') ;;
    =) echo false ;;
    # A shell as process 1 may not pass the signal on.
    *) case $(cat /proc/1/comm 2>/dev/null) in sh | ash | bash | dash | *.sh) ;; *) echo true ;; esac ;;
  esac
}

persistence=$(cli INFO persistence)
case $persistence in
  *aof_enabled:1*aof_last_write_status:err*) echo persistent:false ;;
  *aof_enabled:1*) echo persistent:true ;;
  *aof_enabled:0*) echo "persistent:$(saves_at_shutdown)" ;;
esac
echo "directory$(setting dir)"
