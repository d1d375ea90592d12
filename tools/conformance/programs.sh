# shellcheck shell=bash
# Builds the test suite, and the programs that its images contain, from upstream's Go modules.

UPSTREAM_VERSION=1.36.3

upstream_source() { echo "$(go env GOMODCACHE)/k8s.io/kubernetes@v$UPSTREAM_VERSION"; }

build_programs() ( # DIRECTORY
  local version=k8s.io/component-base/version staging
  local flags="-s -w -X $version.gitVersion=v$UPSTREAM_VERSION -X $version.gitMajor=1 -X $version.gitMinor=36"
  export CGO_ENABLED=0
  mkdir -p "$1/module"
  cd "$1/module" || exit
  go mod init conformance
  go mod download "k8s.io/kubernetes@v$UPSTREAM_VERSION"
  mapfile -t staging < <(awk -v v="v0.${UPSTREAM_VERSION#1.}" '/=> .\/staging/ { print "-replace=" $1 "=" $1 "@" v }' "$(upstream_source)/go.mod")
  go mod edit "-require=k8s.io/kubernetes@v$UPSTREAM_VERSION" "${staging[@]}"
  go test -mod=mod -vet=off -c -ldflags="$flags" -o "$1/e2e.test" k8s.io/kubernetes/test/e2e
  go build -mod=mod -ldflags="$flags" -o "$1" k8s.io/kubernetes/{cmd/kubectl,test/images/agnhost} \
    k8s.io/sample-apiserver github.com/onsi/ginkgo/v2/ginkgo go.etcd.io/etcd/server/v3
  mv "$1/server" "$1/etcd"
  gcc -static -Os -o "$1/pause" "$TOOLS/images/pause.c"
)
