# shellcheck shell=bash disable=SC2034,SC2016
# Substitutes for the images of the conformance tests, assembled from Debian packages and upstream's source.

IMAGE_PACKAGES="bash-static busybox-static bind9-dnsutils curl netcat-openbsd iproute2 nginx"
E2E_IMAGES=registry.k8s.io/e2e-test-images

import_tree() { # DIRECTORY IMAGE [INSTRUCTION...]
  local changes=(-c 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin') instruction
  for instruction in "${@:3}"; do changes+=(-c "$instruction"); done
  tar -C "$1" --exclude='./dev/*' -c . | "$PERDURE" image import - "$2" "${changes[@]}" >/dev/null
}

# Links every BusyBox command that the tree lacks.
add_busybox() { # DIRECTORY
  local name
  install -D "$CACHE/debian/conformance/usr/bin/busybox" "$1/bin/busybox"
  for name in $("$1/bin/busybox" --list); do
    [ -e "$1/bin/$name" ] || [ -L "$1/bin/$name" ] || [ -e "$1/sbin/$name" ] || ln -s busybox "$1/bin/$name"
  done
  rm "$1/bin/sh"
}

busybox_tree() { # DIRECTORY
  add_busybox "$1"
  # Debian's build of BusyBox drops variables with names like `data-1`, which the public image passes on.
  install "$CACHE/debian/conformance/usr/bin/bash-static" "$1/bin"
  printf '%s\n' '#!/bin/bash-static' \
    'if /bin/env | /bin/grep -q "^[a-z_]*-[0-9]="; then exec /bin/bash-static "$@"; fi' \
    'exec -a /bin/sh /bin/busybox "$@"' >"$1/bin/sh"
  chmod 755 "$1/bin/sh"
  mkdir -p "$1"/{etc,home,root,var}
  install -d -m 1777 "$1/tmp"
  printf '%s\n' root:x:0:0:root:/root:/bin/sh nobody:x:65534:65534:nobody:/home:/bin/false >"$1/etc/passwd"
  printf '%s\n' root:x:0: nogroup:x:65534: >"$1/etc/group"
}

debian_tree() { # DIRECTORY
  mkdir -p "$1"
  cp -a "$CACHE/debian/base/." "$CACHE/debian/conformance/." "$1"
  rm -rf "$1"/usr/share/{doc,man,locale,info} "$1"/var/{cache,lib}/apt
  ln -sf nc.openbsd "$1/bin/nc"
  add_busybox "$1"
  # Upstream's images are Alpine. Its shell accepts more than dash does, and one test looks for its name.
  ln -s bash "$1/bin/sh"
  rm "$1/etc/os-release"
  echo 'NAME="Debian, as a substitute for Alpine Linux"' >"$1/etc/os-release"
  rm -f "$1"/etc/nginx/sites-enabled/*
  mkdir -p "$1/etc/nginx/conf.d"
  echo 'server { listen 80; root /usr/share/nginx/html; }' >"$1/etc/nginx/conf.d/default.conf"
}

import_agnhost_images() { # DIRECTORY
  local sources version name
  sources=$(upstream_source)/test/images
  install -m 755 "$SUITE/bin/agnhost" "$1"
  ln -s agnhost "$1/agnhost-2"
  install -m 644 "$sources"/agnhost/porter/localhost.{crt,key} "$1"
  mkdir "$1/uploads"
  echo user-defined-in-image:x:1000:1000::/:/bin/sh >>"$1/etc/passwd"
  printf '%s\n' user-defined-in-image:x:1000: group-defined-in-image:x:50000:user-defined-in-image >>"$1/etc/group"
  for version in 2.55 2.63.0; do
    import_tree "$1" "$E2E_IMAGES/agnhost:$version" 'ENTRYPOINT ["/agnhost"]' 'CMD ["pause"]'
  done
  for name in nautilus kitten; do
    install -m 644 "$sources/$name"/html/* "$1"
    import_tree "$1" "$E2E_IMAGES/$name:1.8" 'ENTRYPOINT ["/agnhost"]' 'CMD ["test-webserver"]'
  done
}

import_program() { # PROGRAM PATH IMAGE [INSTRUCTION...]
  local tree=$SUITE/run/trees/$1
  busybox_tree "$tree"
  install -D "$SUITE/bin/$1" "$tree$2"
  import_tree "$tree" "$3" "ENTRYPOINT [\"$2\"]" "${@:4}"
}

import_images() {
  local trees=$SUITE/run/trees
  say "importing images"
  busybox_tree "$trees/busybox"
  import_tree "$trees/busybox" "$E2E_IMAGES/busybox:1.37.0-1" 'CMD ["sh"]'
  import_program pause /pause registry.k8s.io/pause:3.10.2 'USER 65535:65535'
  import_program etcd /usr/local/bin/etcd registry.k8s.io/etcd:3.6.8-0
  import_program sample-apiserver /sample-apiserver "$E2E_IMAGES/sample-apiserver:1.29.2"

  debian_tree "$trees/debian"
  import_tree "$trees/debian" "$E2E_IMAGES/glibc-dns-testing:2.0.0"
  import_tree "$trees/debian" "$E2E_IMAGES/nginx:1.15-4" 'CMD ["nginx","-g","daemon off;"]' 'STOPSIGNAL SIGQUIT'
  install -m 4755 "$trees/debian/usr/bin/id" "$trees/debian/usr/local/bin/setuid-id"
  import_tree "$trees/debian" "$E2E_IMAGES/nonewprivs:1.4" \
    'CMD ["sh","-c","echo Effective uid: `setuid-id -u`"]'
  import_agnhost_images "$trees/debian"
  rm -rf --one-file-system "$trees"
}
