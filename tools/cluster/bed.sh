#!/bin/bash
# A real Kubernetes in network namespaces that have no route out. Run as root. See tests/cluster/README.md.
#
#   bed.sh test [VITEST ARGS]   start a bed, run tests/cluster, remove the bed; uses a running bed if there is one
#   bed.sh up [NODES]           start a bed (3 nodes by default) and leave it running
#   bed.sh run COMMAND...       run a command beside the control plane, as cluster admin
#   bed.sh on NODE COMMAND...   run a command in a node (n1, n2, ...)
#   bed.sh build-operator       build the operator's image from this checkout
#   bed.sh install-operator [HELM ARGS]   install or upgrade the chart, with the image that was built last
#   bed.sh uninstall-operator
#   bed.sh prepare-adoption     install this checkout's tarball and push the image that adoption.test.ts needs
#   bed.sh prepare-pipelines    get the programs that pipelines.test.ts needs
#   bed.sh prepare-standby      push the images of MariaDB and MySQL that tests/backups/standby.test.ts needs
#   bed.sh prepare-rivals       build and install CloudNativePG, for bench/failover; needs Go
#   bed.sh power-off NODE       cut the node's link, then kill all its processes
#   bed.sh power-on NODE        start a node again, or add it
#   bed.sh down                 stop the bed and delete its state
set -euo pipefail
TOOLS=$(dirname "$(readlink -f "$0")")
# shellcheck source-path=SCRIPTDIR
{
  source "$TOOLS/lib/settings.sh"
  source "$TOOLS/lib/processes.sh"
  source "$TOOLS/lib/downloads.sh"
  source "$TOOLS/lib/network.sh"
  source "$TOOLS/lib/pki.sh"
  source "$TOOLS/lib/registry.sh"
  source "$TOOLS/lib/images.sh"
  source "$TOOLS/lib/databases.sh"
  source "$TOOLS/lib/control-plane.sh"
  source "$TOOLS/lib/nodes.sh"
  source "$TOOLS/lib/operator.sh"
  source "$TOOLS/lib/rivals.sh"
}

check_host() {
  local program
  [ "$(id -u)" = 0 ] || fail "the bed needs root"
  [ "$(uname -m)" = x86_64 ] || fail "the bed runs on x86-64 only"
  [ -d /sys/fs/cgroup/cpuset ] || fail "the bed needs cgroup v1; this host has only v2"
  for program in micromamba mmdebstrap gcc curl openssl ip nft nsenter unshare pgrep node npm; do
    command -v "$program" >/dev/null || fail "$program is not on the PATH; install it"
  done
}

up() {
  local count=${1:-3} index
  [[ $count =~ ^[1-$MAX_NODES]$ ]] || fail "the number of nodes must be 1 to $MAX_NODES"
  mkdir -p "$STATE"/{log,pid,pki,shared}
  download_all
  create_hub
  start_registry
  push_images
  start_control_plane
  for index in $(seq "$count"); do power_on "n$index"; done
  for index in $(seq "$count"); do wait_for kubectl wait --for=condition=Ready "node/n$index"; done
  wait_for kubectl get serviceaccount default
  say "$count nodes are ready after $SECONDS s; logs are in $STATE"
}

down() {
  local path
  for path in "$STATE"/n[0-9]; do [ ! -d "$path" ] || power_off "${path##*/}"; done
  for path in "$STATE"/pid/*; do stop_process "${path##*/}"; done
  ! is_up || ip netns delete "$BED-hub"
  rm -rf --one-file-system "$STATE"
}

run() {
  PATH=$PROGRAMS:$PATH KUBECONFIG=$STATE/admin.conf PERDURE=$CHECKOUT/bin/perdure PERDURE_BED_STATE=$STATE \
    AWS_EC2_METADATA_DISABLED=true in_hub "$@"
}

run_tests() {
  cd "$CHECKOUT"
  node --input-type=module -e "(await import('./tools/prepare.mjs')).prepare()"
  if ! is_up; then
    check_host
    trap down EXIT
    up
  fi
  # Built here because the tests run in the hub, which cannot reach the npm registry.
  push_operator_image
  push_database_images
  prepare_adoption
  prepare_pipelines
  run node node_modules/vitest/vitest.mjs run --project cluster --reporter verbose "$@"
}

require_up() { is_up || fail "no bed is running; start one with: $0 up"; }

command=${1:-}
shift || true
case $command in
  test) run_tests "$@" ;;
  up)
    check_host
    ! is_up || fail "a bed is already running; stop it with: $0 down"
    up "$@"
    ;;
  down) down ;;
  run) require_up; run "$@" ;;
  on) require_up; in_node "$@" ;;
  build-operator) require_up; push_operator_image ;;
  prepare-adoption) require_up; prepare_adoption ;;
  prepare-pipelines) require_up; prepare_pipelines ;;
  prepare-standby) require_up; push_mysql_images ;;
  prepare-rivals) require_up; prepare_rivals ;;
  install-operator) require_up; install_operator "$@" ;;
  uninstall-operator) require_up; uninstall_operator ;;
  power-off) require_up; require_node "${1:-}"; power_off "$1" ;;
  power-on) require_up; require_node "${1:-}"; power_on "$1" ;;
  *) sed -n '2,17s/^# \?//p' "$0" >&2; exit 2 ;;
esac
