# shellcheck shell=sh disable=SC2034,SC2153
# Looks up where the backed-up server kept its files. Falls back to the paths of the official image, because old backups
# (formatVersion 1) do not record any paths.
rdb=$(location rdb) aof=$(location aof) aofDirectory=$(location aof-directory)
: "${rdb:=/data/dump.rdb}" "${aof:=/data/appendonly.aof}" "${aofDirectory:=/data/appendonlydir}"
# own FILE...: gives the files and the first one's directory to the server's user, if this script runs as root. The
# entrypoint of Redis 8 does that only if the directory holds nothing unusual, such as an AOF or lost+found. Older
# backups record no $OWNER. For those, the user is the directory's owner or, if that is root, the image's account.
own() {
  [ "$(id -u)" = 0 ] || return 0
  case $OWNER in [0-9]*:[0-9]*) ;; *)
    OWNER=$(stat -c %u:%g "${1%/*}/")
    for account in redis valkey; do
      case $OWNER in 0:*) if user=$(id -u $account 2>/dev/null); then OWNER=$user:$(id -g $account); fi ;; esac
    done ;;
  esac
  # The directory keeps its group, which may be the pod's fsGroup.
  { chown "${OWNER%:*}" "${1%/*}/"; chown "$OWNER" "$@"; } 2>/dev/null || :
}
