# shellcheck shell=sh disable=SC2154
# Helps to tell whether the server accepts writes, by printing two facts that the output of INFO ($info) lacks:
# - The reply to PING. It is an error while a failed save blocks writes.
# - The value of min-replicas-to-write. The `setting` function is defined in storage.sh.
case $info in *_status:err*) echo "ping:$(cli PING 2>&1)" ;; esac
case $info in *min_slaves_good_slaves:*) echo "min_replicas_to_write:$(setting min-replicas-to-write | tr -d =)" ;; esac
