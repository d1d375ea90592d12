# shellcheck shell=bash
# CloudNativePG, which bench/failover compares with Perdure. The operator and its manifests come from its Go module.

CNPG_VERSION=1.30.2
CNPG_MODULE=github.com/cloudnative-pg/cloudnative-pg@v$CNPG_VERSION

# Creates the operator's file tree in DIRECTORY/root, with the layout of the public image, and DIRECTORY/operator.yaml.
build_cnpg() { # DIRECTORY
  command -v go >/dev/null || fail "go is not on the PATH; install it"
  CGO_ENABLED=0 GOBIN=$1/root/operator go install -ldflags='-s -w' "${CNPG_MODULE/@//cmd/manager@}"
  mv "$1/root/operator/manager" "$1/root/operator/manager_amd64"
  ln -s operator/manager_amd64 "$1/root/manager"
  chmod -R a+rX "$1/root"
  install -m 644 "$(go env GOMODCACHE)/$CNPG_MODULE/releases/cnpg-$CNPG_VERSION.yaml" "$1/operator.yaml"
}

# CloudNativePG runs PostgreSQL as user 26.
cnpg_account_layer() { # FILE
  local tree=$STATE/layer
  mkdir -p "$tree/etc"
  { cat "$CACHE/debian/base/etc/passwd"; echo "postgres:x:26:26::/var/lib/postgresql:/bin/sh"; } >"$tree/etc/passwd"
  install -d -o 26 -g 26 "$tree/var/lib/postgresql"
  tar -C "$tree" --mtime=@0 --sort=name -cf "$1" .
  rm -rf "$tree"
}

# Pushes the images and installs the operator. Only the registry differs from the release's manifests.
prepare_rivals() {
  local build=$CACHE/rivals/cnpg-$CNPG_VERSION layer=$LAYERS/cnpg-$CNPG_VERSION.tar
  cached "$build" build_cnpg
  cached "$layer" tar_of "$build/root"
  push_image "cloudnative-pg/cloudnative-pg:$CNPG_VERSION" '{"User":"65532:65532","Entrypoint":["/manager"]}' "$layer"
  cnpg_account_layer "$STATE/cnpg-account.tar"
  push_image cloudnative-pg/postgresql:15.18 '{"Env":["'"$IMAGE_PATH"'"],"User":"26"}' \
    "$LAYERS"/{base,postgresql-15.18}.tar "$STATE/cnpg-account.tar"
  # Without a registry, an image name means docker.io, which the nodes pull from the bed.
  sed 's,ghcr\.io/cloudnative-pg/,cloudnative-pg/,' "$build/operator.yaml" | kubectl apply --server-side -f - >/dev/null
  kubectl --namespace cnpg-system rollout status deployment/cnpg-controller-manager --timeout=5m
}
