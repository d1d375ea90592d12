# shellcheck shell=bash
# The hub is a network namespace with a bridge and no default route. Each node is a namespace attached to that bridge.

is_up() { [ -e "/run/netns/$BED-hub" ]; }
in_hub() { nsenter "--net=/run/netns/$BED-hub" "$@"; }
start_in_hub() { start_process "$1" nsenter "--net=/run/netns/$BED-hub" "${@:2}"; }

node_address() { echo "10.77.0.$((10 + ${1#n}))"; }
pod_subnet() { echo "10.244.${1#n}.0/24"; }

create_hub() {
  ip netns add "$BED-hub"
  in_hub ip link set lo up
  # Without a fixed address a bridge takes that of a port, and changes it when that node is powered off.
  in_hub ip link add br0 address 02:00:00:00:00:01 type bridge
  in_hub ip address add "$HUB/24" dev br0
  in_hub ip link set br0 up
  # Both settings belong to the namespace.
  in_hub sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=0
}

connect_node() { # NODE
  local node=$1 namespace=$BED-$1 index
  ip netns add "$namespace"
  in_hub ip link add "$node" type veth peer eth0 address "02:00:00:00:01:0${node#n}" netns "$namespace"
  in_hub ip link set "$node" master br0 up
  in_hub ip route replace "$(pod_subnet "$node")" via "$(node_address "$node")"
  ip -n "$namespace" link set lo up
  ip -n "$namespace" address add "$(node_address "$node")/24" dev eth0
  ip -n "$namespace" link set eth0 up
  # Without a default route, packets to a ClusterIP are refused before kube-proxy's rules see them.
  ip -n "$namespace" route add default via "$HUB"
  for index in $(seq "$MAX_NODES"); do
    [ "n$index" = "$node" ] || ip -n "$namespace" route add "$(pod_subnet "n$index")" via "$(node_address "n$index")"
  done
  # The second lets a pod reach a Service whose endpoint is on the same node.
  nsenter "--net=/run/netns/$namespace" sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
}

disconnect_node() { # NODE
  [ -e "/run/netns/$BED-$1" ] || return 0
  in_hub ip link delete "$1" || true
  ip netns delete "$BED-$1"
}
