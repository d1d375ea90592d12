# shellcheck shell=bash
# Fills the cache from conda-forge and Debian. Nothing is installed on the host.

# Runs `COMMAND... PATH.part` and renames the result, so an interrupted download is not mistaken for a complete one.
cached() { # PATH COMMAND...
  local path=$1
  shift
  [ ! -e "$path" ] || return 0
  say "creating $path"
  rm -rf --one-file-system "$path.part"
  mkdir -p "$(dirname "$path")"
  "$@" "$path.part"
  mv "$path.part" "$path"
}

conda_environment() { # PREFIX-AT-RUN-TIME PACKAGES DIRECTORY
  local packages
  read -ra packages <<<"$2"
  micromamba create --quiet --yes --override-channels --channel conda-forge \
    --prefix "$3" --relocate-prefix "$1" "${packages[@]}" >&2
}

debian_base() { mmdebstrap --quiet --variant=minbase bookworm "$1"; }

# The files that PACKAGES add to the base. They are unpacked, not configured, so no service is set up.
debian_layer() { # PACKAGES DIRECTORY
  local packages
  read -ra packages <<<"$1"
  mkdir -p "$2"
  # shellcheck disable=SC2016
  "$TOOLS/chroot.sh" "$CACHE/debian/base" "$2" -- sh -ec '
    mount -t tmpfs tmpfs /var/lib/apt/lists
    mount -t tmpfs tmpfs /var/cache/apt
    apt-get -qq update
    apt-get -qq --download-only --no-install-recommends install "$@"
    for package in /var/cache/apt/archives/*.deb; do
      dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C /
    done
    if command -v python3 >/dev/null; then python3 -m compileall -qq /usr/lib/python3* || true; fi' - "${packages[@]}"
}

download_all() {
  local version=$KUBERNETES_VERSION
  cached "${PROGRAMS%/bin}" conda_environment "${PROGRAMS%/bin}" \
    "kubernetes-server=$version kubernetes-node=$version kubernetes-client=$version etcd=3.4.16 coredns=1.8.4 kubernetes-helm=4.2.0"
  cached "$CACHE/debian/base" debian_base
  cached "$CACHE/debian/node" debian_layer \
    "containerd runc containernetworking-plugins nftables iptables conntrack iproute2 procps docker-registry buildah"
}

# Puts Helm 3 and a program with Argo CD's health check into $STATE/pipelines.
prepare_pipelines() {
  local helm3=$CACHE/conda/helm-3.19.0
  cached "$helm3" conda_environment "$helm3" kubernetes-helm=3.19.0
  mkdir -p "$STATE/pipelines"
  ln -sf "$helm3/bin/helm" "$STATE/pipelines/helm"
  go build -C "$CHECKOUT/tests/gitops/judge" -o "$STATE/pipelines/judge" .
}
