# shellcheck shell=bash
# Configures nodes and switches them on and off. boot-node.sh is what runs inside one.

require_node() { [[ $1 =~ ^n[1-$MAX_NODES]$ ]] || fail "'$1' is not a node; nodes are named n1 to n$MAX_NODES"; }

configure_runtime() { # NODE
  local config=$STATE/$1/config host
  for host in docker.io registry.example.com; do
    mkdir -p "$config/registries/$host"
    # containerd 1.6 ignores a hosts.toml that has no host table.
    printf 'server = "%s"\n[host."%s"]\n' "http://$REGISTRY" "http://$REGISTRY" >"$config/registries/$host/hosts.toml"
  done
  cat >"$config/cni/10-bed.conflist" <<END
{"cniVersion": "1.0.0", "name": "bed", "plugins": [{
  "type": "bridge", "bridge": "cni0", "isDefaultGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "$(pod_subnet "$1")", "dataDir": "/run/cni-ipam"}
}]}
END
  cat >"$config/containerd.toml" <<END
version = 2
disabled_plugins = [
  "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs",
  "io.containerd.snapshotter.v1.devmapper", "io.containerd.internal.v1.opt",
]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "registry.example.com/bed/pause:1"
  # Lowering oom_score_adj takes CAP_SYS_RESOURCE, which the host may not grant.
  restrict_oom_score_adj = true
  disable_apparmor = true
  cni = { bin_dir = "/usr/lib/cni", conf_dir = "/config/cni" }
  registry = { config_path = "/config/registries" }
END
}

configure_kubelet() { # NODE
  local node=$1 config=$STATE/$1/config
  write_kubeconfig "$node" "/O=system:nodes/CN=system:node:$node"
  issue_certificate "$node-serving" "/CN=$node" "IP:$(node_address "$node")"
  cp "$STATE/$node.conf" "$config/kubelet.conf"
  cp "$STATE/kube-proxy.conf" "$STATE/pki/ca.crt" "$STATE/pki/$node-serving".{crt,key} "$config/"
  cat >"$config/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: {x509: {clientCAFile: /config/ca.crt}}
tlsCertFile: /config/$node-serving.crt
tlsPrivateKeyFile: /config/$node-serving.key
clusterDomain: cluster.local
clusterDNS: [$HUB]
resolvConf: ""
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
# Otherwise the kubelet writes sysctls of the whole kernel.
protectKernelDefaults: true
oomScoreAdj: 1
maxOpenFiles: $(ulimit -Hn)
makeIPTablesUtilChains: false
# Absolute thresholds, because the disk is the host's.
evictionHard: {memory.available: 100Mi, nodefs.available: 1Gi, imagefs.available: 1Gi}
imageGCHighThresholdPercent: 100
END
}

# Below the caller's cgroups, so that the host's limits apply to the node too.
create_cgroups() { # NODE
  local controller parent group
  for controller in "${CGROUP_CONTROLLERS[@]}"; do
    parent=$(awk -F: -v name="$controller" '$2 ~ "(^|,|=)" name "(,|$)" { print $3 }' /proc/self/cgroup)
    group=/sys/fs/cgroup/$controller${parent%/}/$BED-$1
    mkdir -p "$group"
    case $controller in
      cpuset)
        cat "$group/../cpuset.cpus" >"$group/cpuset.cpus"
        cat "$group/../cpuset.mems" >"$group/cpuset.mems"
        echo 1 >"$group/cgroup.clone_children"
        ;;
      # By default a whole node gets the CPU share of one process, and its probes time out on a busy host.
      cpu) echo 3072 >"$group/cpu.shares" ;;
    esac
    echo "$group"
  done >"$STATE/$1/cgroups"
}

power_on() { # NODE
  local node=$1
  ! pid_of "$node" >/dev/null || return 0
  if [ ! -d "$STATE/$node" ]; then
    mkdir -p "$STATE/$node"/{upper,work,root,config/cni,containerd,kubelet,disks,log}
    configure_runtime "$node"
    configure_kubelet "$node"
  fi
  connect_node "$node"
  create_cgroups "$node"
  # shellcheck disable=SC2016
  start_process "$node" bash -ec 'while read -r group; do echo $$ >"$group/cgroup.procs"; done <"$1"; exec "${@:2}"' - \
    "$STATE/$node/cgroups" nsenter "--net=/run/netns/$BED-$node" \
    unshare --mount --propagation private --uts --ipc --cgroup --pid --fork --kill-child \
    "$TOOLS/boot-node.sh" "$node" "$(node_address "$node")"
}

# The link goes first, so that no peer receives a FIN or RST from the dying processes.
power_off() { # NODE
  local group
  disconnect_node "$1"
  stop_process "$1"
  [ -e "$STATE/$1/cgroups" ] || return 0
  while read -r group; do wait_for remove_cgroup "$group"; done <"$STATE/$1/cgroups"
}

remove_cgroup() { [ ! -d "$1" ] || find "$1" -depth -type d -delete; }

in_node() { # NODE COMMAND...
  local pid
  require_node "${1:-}"
  pid=$(pid_of "$1") || fail "$1 is powered off"
  nsenter --target "$(pgrep --parent "$pid")" --all env -i PATH=/kubernetes:/usr/sbin:/usr/bin "${@:2}"
}
