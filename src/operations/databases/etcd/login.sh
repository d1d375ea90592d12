# shellcheck shell=sh disable=SC2154
# Gives etcdctl a password through environment variables. If there is no password, the container's own ETCDCTL_USER
# applies.
secret PERDURE_PASSWORD "${PERDURE_PASSWORD_VARIABLE:-PERDURE_PASSWORD}" ETCD_ROOT_PASSWORD
[ -z "$secret" ] || export ETCDCTL_USER="${PERDURE_USERNAME:-root}" ETCDCTL_PASSWORD="$secret"
