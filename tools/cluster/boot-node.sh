#!/bin/bash
# boot-node.sh NODE ADDRESS
# PID 1 of a node, started by lib/nodes.sh in new namespaces. Builds the root file system and runs the node's daemons.
set -euo pipefail
TOOLS=$(dirname "$(readlink -f "$0")")
# shellcheck source-path=SCRIPTDIR
source "$TOOLS/lib/settings.sh"
[ $$ = 1 ] || fail "boot-node.sh runs only inside a node; use bed.sh power-on"
node=$1 address=$2 home=$STATE/$1

bind() { mkdir -p "$2"; mount --bind "${@:3}" "$1" "$2"; }

mount_root() {
  mount -t overlay overlay "$home/root" \
    -o "lowerdir=$CACHE/debian/node:$CACHE/debian/base,upperdir=$home/upper,workdir=$home/work"
  cd "$home/root"
  # containerd's overlayfs snapshotter needs a real file system below it.
  bind "$home/containerd" var/lib/containerd
  bind "$home/kubelet" var/lib/kubelet
  bind "$home/log" var/log
  bind "$home/config" config
  bind "$home/disks" disks
  bind "$STATE/shared" shared
  bind "$PROGRAMS" kubernetes -o ro
  mount -t tmpfs -o mode=755 tmpfs run
}

mount_devices() {
  local device
  mount -t tmpfs -o mode=755 tmpfs dev
  for device in null zero full random urandom tty; do
    touch "dev/$device"
    mount --bind "/dev/$device" "dev/$device"
  done
  ln -s null dev/kmsg
  ln -s /proc/self/fd dev/fd
  ln -s pts/ptmx dev/ptmx
  mkdir dev/pts dev/shm
  mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
}

mount_cgroups() {
  local controller options
  mount -t sysfs -o ro sysfs sys
  mount -t tmpfs tmpfs sys/fs/cgroup
  for controller in "${CGROUP_CONTROLLERS[@]}"; do
    options=$controller
    [ "$controller" != systemd ] || options=none,name=systemd
    mkdir "sys/fs/cgroup/$controller"
    mount -t cgroup -o "$options" cgroup "sys/fs/cgroup/$controller"
  done
}

# Sysctls of the whole kernel are read-only. The kubelet sees plain files that hold the values it insists on.
mount_proc() {
  local setting file
  mount -t proc proc proc
  mount --bind proc/sys proc/sys
  mount --bind proc/sys/net proc/sys/net
  mount -o remount,bind,ro proc/sys
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=run/$(basename "${setting%=*}")
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "proc/sys/${setting%=*}"
  done
}

# The conntrack limit is left alone because it belongs to the whole kernel.
run_daemons() {
  containerd --config /config/containerd.toml >>/var/log/containerd.log 2>&1 &
  until [ -S /run/containerd/containerd.sock ]; do sleep 0.2; done
  kube-proxy --kubeconfig /config/kube-proxy.conf --proxy-mode nftables --cluster-cidr 10.244.0.0/16 \
    --oom-score-adj 1 --conntrack-max-per-core 0 >>/var/log/kube-proxy.log 2>&1 &
  while :; do
    kubelet --config /config/kubelet.yaml --kubeconfig /config/kubelet.conf --node-ip "$2" \
      --node-labels "topology.kubernetes.io/zone=zone-$1" >>/var/log/kubelet.log 2>&1
    sleep 3
  done
}

hostname "$node"
mount_root
mount_devices
mount_cgroups
mount_proc
printf '127.0.0.1 localhost\n%s %s\n' "$address" "$node" >etc/hosts
: >etc/resolv.conf
printf '%032x\n' "${node#n}" >etc/machine-id

mkdir -p host
pivot_root . host
cd /
hash -r
umount --lazy /host
mount --make-rshared /
exec env -i PATH=/kubernetes:/usr/sbin:/usr/bin bash -c "$(declare -f run_daemons); run_daemons $node $address"
