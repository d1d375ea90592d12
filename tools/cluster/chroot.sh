#!/bin/bash
# chroot.sh LOWER[:LOWER...] UPPER [SOURCE:TARGET...] -- COMMAND...
# Runs a command on an overlay of directory trees, with the host's network. Its changes go to UPPER.
# All mounts are in a private mount namespace and end with the command.
set -euo pipefail
[ $$ = 1 ] || exec unshare --mount --propagation private --pid --fork --kill-child "$0" "$@"

lower=$1 upper=$2
shift 2
scratch=$(mktemp -d "$upper.XXXXXX")
root=$scratch/root
mkdir "$root" "$scratch/work"
trap 'umount --lazy "$root" && rm -rf --one-file-system "$scratch"' EXIT
mount -t overlay overlay -o "lowerdir=$lower,upperdir=$upper,workdir=$scratch/work" "$root"
mount -t proc proc "$root/proc"
mount --rbind /sys "$root/sys"
mount --rbind /dev "$root/dev"
for file in /etc/resolv.conf /etc/hosts; do
  [ -e "$root$file" ] || touch "$root$file"
  mount --bind -o ro "$file" "$root$file"
done
while [ "$1" != -- ]; do
  mkdir -p "$root${1#*:}"
  mount --bind "${1%%:*}" "$root${1#*:}"
  shift
done
shift
PATH=/usr/sbin:/usr/bin chroot "$root" "$@"
