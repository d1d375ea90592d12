# shellcheck shell=sh disable=SC2154
# Deletes the append-only file (AOF) that load.sh created. A leftover AOF would bring back outdated data if someone
# later turned appendonly on.
# The exception is Redis 6 with appendonly on, which keeps writing to this file. Redis 7 and later use their own files
# in $aofDirectory, so that directory tells the versions apart.
case $(cli INFO persistence) in *aof_enabled:1*) [ -d "$aofDirectory" ] || exit 0 ;; esac
rm -f "$aof"
