# shellcheck shell=sh disable=SC2154
# Prints two facts that INFO ($info) lacks, and that show whether the server accepts writes. The first is the reply to
# PING, which is an error while a failed save blocks writes. The second is min-replicas-to-write, which is read with
# `setting` from storage.sh.
case $info in *_status:err*) echo "ping:$(cli PING 2>&1)" ;; esac
case $info in *min_slaves_good_slaves:*) echo "min_replicas_to_write:$(setting min-replicas-to-write | tr -d =)" ;; esac
