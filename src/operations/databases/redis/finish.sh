# shellcheck shell=sh disable=SC2154
# Deletes the append-only file (AOF) that load.sh created. A leftover AOF would bring back outdated data if someone
# later turned appendonly on.
# The file must stay if the server is writing to it, as Redis 6 does with appendonly on. Redis 7 and later write in
# $aofDirectory instead.
case $(cli INFO persistence) in *aof_enabled:1*) [ -d "$aofDirectory" ] || exit 0 ;; esac
rm -f "$aof"
