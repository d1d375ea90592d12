# shellcheck shell=sh disable=SC2154
# Prints what $info lacks to tell whether the server accepts writes. Needs `setting` of storage.sh.
# PING fails like a write while a failed save stops writes.
case $info in *_status:err*) echo "ping:$(cli PING 2>&1)" ;; esac
case $info in *min_slaves_good_slaves:*) echo "min_replicas_to_write:$(setting min-replicas-to-write | tr -d =)" ;; esac
