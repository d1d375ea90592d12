# shellcheck shell=bash disable=SC2034
# Names, paths and addresses that all parts share.

CHECKOUT=$(dirname "$(dirname "$TOOLS")")
# Prefix of the network namespaces and cgroups. Beds with different names can run side by side.
BED=${PERDURE_BED:-perdure-bed}
CACHE=${PERDURE_BED_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/perdure-test-cluster}
STATE=$CACHE/beds/$BED

KUBERNETES_VERSION=1.34.3
PROGRAMS=$CACHE/conda/kubernetes-$KUBERNETES_VERSION/bin

HUB=10.77.0.1
REGISTRY=$HUB:5000
MAX_NODES=5
CGROUP_CONTROLLERS=(cpu cpuacct cpuset memory devices freezer blkio pids systemd)

say() { echo "bed: $*" >&2; }
fail() { say "$@"; exit 1; }

# The name becomes part of a path that `down` deletes.
[[ $BED =~ ^[a-z0-9][a-z0-9-]*$ ]] || fail "PERDURE_BED may contain only lower-case letters, digits and hyphens"
