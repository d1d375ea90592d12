# shellcheck shell=bash
# Builds examples/operator/Dockerfile from this checkout, and installs the chart with that image.

OPERATOR_REPOSITORY=registry.example.com/perdure

buildah() { # runs in the node's file tree, with $STATE/build at /build
  mkdir -p "$STATE"/{buildah-root,buildah-storage}
  "${BUILDAH_NETWORK[@]}" "$TOOLS/chroot.sh" "$CACHE/debian/node:$CACHE/debian/base" "$STATE/buildah-root" \
    "$STATE/buildah-storage:/var/lib/containers" "$STATE/build:/build" -- \
    env -u SSL_CERT_FILE -u SSL_CERT_DIR buildah --storage-driver overlay "$@"
}
buildah_on_host() { local BUILDAH_NETWORK=(); buildah "$@"; }
buildah_in_hub() { local BUILDAH_NETWORK=(in_hub); buildah "$@"; }

# npm in the build gets the host's registry and CA bundle, and none of its credentials.
write_npm_config() {
  local bundle
  bundle=$(npm config get cafile)
  printf 'registry=%s\nprefix=/usr/local\naudit=false\nfund=false\nupdate-notifier=false\n' "$(npm config get registry)" >"$STATE/build/npmrc"
  [ -f "$bundle" ] || return 0
  cp "$bundle" "$STATE/build/ca.crt"
  echo cafile=/build/ca.crt >>"$STATE/build/npmrc"
}

# The tag is a hash of the package and the Dockerfile, so an unchanged checkout is not built twice.
push_operator_image() {
  local context=$STATE/build/context tag image
  rm -rf "$STATE/build"
  mkdir -p "$context"
  cp "$CHECKOUT/examples/operator/Dockerfile" "$context/"
  node "$CHECKOUT/tools/pack.mjs" "$context" >/dev/null
  tag=$(cat "$context"/* | sha256sum | cut -c1-12)
  if ! has_image "perdure:$tag"; then
    say "building $OPERATOR_REPOSITORY:$tag"
    write_npm_config
    for image in library/node:22-slim restic/restic:0.18.1; do
      buildah_in_hub pull --quiet --tls-verify=false "$REGISTRY/$image" >/dev/null
      buildah_on_host tag "$REGISTRY/$image" "docker.io/$image"
    done
    # By default buildah raises these limits, which takes CAP_SYS_RESOURCE.
    buildah_on_host bud --quiet --pull-never --isolation chroot --tag "perdure:$tag" \
      --ulimit "nofile=$(ulimit -Hn):$(ulimit -Hn)" --ulimit nproc=4096:4096 \
      --volume /build:/build:ro --volume /build/npmrc:/root/.npmrc:ro /build/context >/dev/null
    buildah_in_hub push --quiet --tls-verify=false "perdure:$tag" "docker://$REGISTRY/perdure:$tag"
  fi
  printf 'image: {repository: %s, tag: "%s"}\n' "$OPERATOR_REPOSITORY" "$tag" >"$STATE/operator-values.yaml"
}

helm() { in_hub "$PROGRAMS/helm" --kubeconfig "$STATE/admin.conf" --namespace perdure "$@"; }

install_operator() { # [HELM ARGS]
  [ -e "$STATE/operator-values.yaml" ] || push_operator_image
  helm upgrade --install perdure "$CHECKOUT/charts/perdure-operator" --create-namespace --wait \
    --values "$STATE/operator-values.yaml" --set allNamespaces=true "$@"
}

uninstall_operator() {
  helm uninstall perdure --wait --ignore-not-found
  kubectl delete namespace perdure --ignore-not-found
}

# Installs the packed checkout as a user would, into $STATE/installed.
prepare_adoption() {
  local tarball
  push_chart_image
  rm -rf "$STATE/installed"
  tarball=$(node "$CHECKOUT/tools/pack.mjs" "$STATE" | tail -n 1)
  npm install --global --silent --no-audit --no-fund --prefix "$STATE/installed" "$tarball"
}
