# shellcheck shell=sh disable=SC2154
# Deletes the append-only file (AOF) that load.sh created, unless the server is writing to that file. A leftover AOF
# would bring back outdated data if someone later turned appendonly on.
# The file is in use if appendonly is on and there is no AOF directory. Redis 7 moves the AOF that it uses into such a
# directory.
case $(cli INFO persistence) in *aof_enabled:1*) [ -d "$aofDirectory" ] || exit 0 ;; esac
rm -f "$aof"
