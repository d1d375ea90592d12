# shellcheck shell=sh disable=SC2154
# Delete the AOF that load.sh created. Otherwise the outdated file would be loaded if someone later turned appendonly
# on. Keep it only if the server is writing to it, which means that appendonly is on and there is no AOF directory.
# Redis 7 moves the file into that directory when it starts using it.
case $(cli INFO persistence) in *aof_enabled:1*) [ -d "$aofDirectory" ] || exit 0 ;; esac
rm -f "$aof"
