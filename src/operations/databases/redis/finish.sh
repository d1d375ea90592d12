# shellcheck shell=sh disable=SC2154
# An unused AOF would be loaded, long out of date, once someone turns appendonly on. Redis 7 moves a used one into its directory.
case $(cli INFO persistence) in *aof_enabled:1*) [ -d "$aofDirectory" ] || exit 0 ;; esac
rm -f "$aof"
