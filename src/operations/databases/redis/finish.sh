# shellcheck shell=sh disable=SC2154
# Delete the AOF that load.sh created, unless the server is using it. Otherwise the outdated file would be loaded if
# someone later turned appendonly on. Redis 7 moves an AOF that it uses into its AOF directory.
case $(cli INFO persistence) in *aof_enabled:1*) [ -d "$aofDirectory" ] || exit 0 ;; esac
rm -f "$aof"
