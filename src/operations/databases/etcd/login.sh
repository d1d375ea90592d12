# shellcheck shell=sh disable=SC2154
# Looks for a password, and exports it for etcdctl along with a user name. If none is found, etcdctl uses any
# ETCDCTL_USER that the container already sets.
secret PERDURE_PASSWORD "${PERDURE_PASSWORD_VARIABLE:-PERDURE_PASSWORD}" ETCD_ROOT_PASSWORD
[ -z "$secret" ] || export ETCDCTL_USER="${PERDURE_USERNAME:-root}" ETCDCTL_PASSWORD="$secret"
