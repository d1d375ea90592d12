# shellcheck shell=sh disable=SC2034
# A backup of format 1 names no locations: they are those of the official image.
rdb=$(location rdb) aof=$(location aof) aofDirectory=$(location aof-directory)
: "${rdb:=/data/dump.rdb}" "${aof:=/data/appendonly.aof}" "${aofDirectory:=/data/appendonlydir}"
