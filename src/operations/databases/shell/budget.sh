# shellcheck shell=sh disable=SC2034
# The limits of whatever Perdure runs in a database's container. Each login script passes them on to its client.
lock_seconds=10
# If the container runs out of memory all the same, the kernel kills these processes before the server.
{ echo 1000 >/proc/self/oom_score_adj; } 2>/dev/null || :
