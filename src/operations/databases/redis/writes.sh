# shellcheck shell=sh disable=SC2154
# Prints the facts, beyond those in $info, that show whether the server accepts writes. Needs `setting` from
# storage.sh. While a failed save blocks writes, PING fails too.
case $info in *_status:err*) echo "ping:$(cli PING 2>&1)" ;; esac
case $info in *min_slaves_good_slaves:*) echo "min_replicas_to_write:$(setting min-replicas-to-write | tr -d =)" ;; esac
