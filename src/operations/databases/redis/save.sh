# shellcheck shell=sh
# The server would answer with a snapshot that it is already writing for a replica, and that lacks the latest writes.
waited=0
while
  running=$(cli INFO persistence | sed -n 's/^rdb_current_bgsave_time_sec:\([0-9][0-9]*\).*/\1/p')
  [ "${running:--1}" -ge $waited ]
do
  sleep 1
  waited=$((waited + 1))
done
cli --rdb -
