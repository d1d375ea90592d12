# shellcheck shell=sh disable=SC2034
# Looks up where the backed-up server kept its files. Falls back to the paths of the official image, because old backups
# (formatVersion 1) do not record any paths.
rdb=$(location rdb) aof=$(location aof) aofDirectory=$(location aof-directory)
: "${rdb:=/data/dump.rdb}" "${aof:=/data/appendonly.aof}" "${aofDirectory:=/data/appendonlydir}"
