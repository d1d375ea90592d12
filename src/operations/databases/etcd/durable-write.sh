# shellcheck shell=sh disable=SC2154
# Grants a lease and revokes it. Both are committed through the write-ahead log, and neither changes a key or the
# revision. If the script is killed in between, the lease expires.
case ${PERDURE_ETCD_NO_FSYNC:+true}${ETCD_UNSAFE_NO_FSYNC:-} in
  [tT1]*) row unknown 'unsafe-no-fsync is on, so no write is durable'; exit 0 ;;
esac
export ETCDCTL_COMMAND_TIMEOUT=1m
granted=$(etcdctl lease grant 120 --write-out=simple)
lease=${granted#lease }
etcdctl lease revoke "${lease%% *}" >/dev/null
row detail 'it committed a lease and its revocation to the write-ahead log'
