# shellcheck shell=sh disable=SC2154
# Points etcdctl at this member, over loopback where it can.
listening=$(expand "${PERDURE_ETCD_CLIENTS:-${ETCD_LISTEN_CLIENT_URLS:-http://127.0.0.1:2379}}")
ETCDCTL_ENDPOINTS=$(printf '%s\n' "${listening%%,*}" | sed 's|//0\.0\.0\.0:|//127.0.0.1:|; s|//\[::\]:|//[::1]:|')
export ETCDCTL_ENDPOINTS ETCDCTL_DIAL_TIMEOUT=30s ETCDCTL_COMMAND_TIMEOUT=1h
case $ETCDCTL_ENDPOINTS in https:*)
  export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true
  certificate=${PERDURE_TLS_CERT:-${ETCDCTL_CERT:-}} key=${PERDURE_TLS_KEY:-${ETCDCTL_KEY:-}}
  if [ -z "$certificate" ] && [ -n "${PERDURE_ETCD_CA:-${ETCD_TRUSTED_CA_FILE:-}}" ]; then
    certificate=${PERDURE_ETCD_CERT:-$ETCD_CERT_FILE} key=${PERDURE_ETCD_KEY:-$ETCD_KEY_FILE}
  fi
  [ -z "$certificate" ] || export ETCDCTL_CERT="$certificate" ETCDCTL_KEY="$key"
  ;;
esac
# field NAME: prints the field's first value in the output of --write-out=fields.
field() { sed -n "s/^\"$1\" : //p" | sed -n 1p; }
# Prints etcd's current revision. The read is linearizable, so by the time it returns, this member has applied every
# write that the cluster had acknowledged when the read began.
revision() { answer=$(etcdctl get perdure --keys-only --write-out=fields) && printf '%s\n' "$answer" | field Revision; }
size() { answer=$(etcdctl endpoint status --write-out=fields) && printf '%s\n' "$answer" | field DBSize; }
