# shellcheck shell=bash
# A registry in the hub, without TLS. Nodes use it for docker.io and registry.example.com. Its storage is cached.

start_registry() {
  cat >"$STATE/registry.yaml" <<END
version: 0.1
log: {level: warn, accesslog: {disabled: true}}
storage: {filesystem: {rootdirectory: "$CACHE/registry"}}
http: {addr: "$REGISTRY"}
END
  start_in_hub registry "$CACHE/debian/node/usr/bin/docker-registry" serve "$STATE/registry.yaml"
  wait_for registry_request ""
}

registry_request() { in_hub curl --silent --fail --noproxy '*' "${@:2}" "http://$REGISTRY/v2/$1"; } # PATH [CURL ARGS]

has_image() { # NAME:TAG
  registry_request "${1%:*}/manifests/${1##*:}" --head -o /dev/null -H accept:application/vnd.oci.image.manifest.v1+json
}

digest_of() { # FILE
  [ "$1.sha256" -nt "$1" ] || sha256sum <"$1" | cut -c1-64 >"$1.sha256"
  echo "sha256:$(cat "$1.sha256")"
}

descriptor_of() { # MEDIA-TYPE FILE
  printf '{"mediaType":"application/vnd.oci.image.%s","digest":"%s","size":%s}' "$1" "$(digest_of "$2")" "$(stat -c%s "$2")"
}

push_blob() { # REPOSITORY FILE
  local digest location
  digest=$(digest_of "$2")
  ! registry_request "$1/blobs/$digest" --head -o /dev/null || return 0
  location=$(registry_request "$1/blobs/uploads/" -X POST -o /dev/null -w '%header{location}')
  registry_request "${location#*/v2/}&digest=$digest" -T "$2" -H content-type:application/octet-stream
}

# Layers are plain tar files: compressing them would take most of the time.
push_image() { # NAME:TAG CONFIG-JSON LAYER...
  local repository=${1%:*} tag=${1##*:} config=$STATE/image-config.json layers='' digests='' layer
  for layer in "${@:3}"; do
    push_blob "$repository" "$layer"
    digests+=,\"$(digest_of "$layer")\"
    layers+=,$(descriptor_of layer.v1.tar "$layer")
  done
  rm -f "$config.sha256"
  printf '{"architecture":"amd64","os":"linux","config":%s,"rootfs":{"type":"layers","diff_ids":[%s]}}' "$2" "${digests#,}" >"$config"
  push_blob "$repository" "$config"
  registry_request "$repository/manifests/$tag" -X PUT -H content-type:application/vnd.oci.image.manifest.v1+json \
    -d "{\"schemaVersion\":2,\"config\":$(descriptor_of config.v1+json "$config"),\"layers\":[${layers#,}]}"
}
