# shellcheck shell=sh disable=SC2034
# Backups in format 1 do not record data locations, so the paths of the official image are used.
rdb=$(location rdb) aof=$(location aof) aofDirectory=$(location aof-directory)
: "${rdb:=/data/dump.rdb}" "${aof:=/data/appendonly.aof}" "${aofDirectory:=/data/appendonlydir}"
