# shellcheck shell=sh disable=SC2154
# stand_in_below MIB TASK: leaves the task to Perdure's own process unless the container has that much free memory. Call
# it before the script prints or changes anything. See ../../stand-in.ts.
stand_in_below() {
  if [ -n "${PERDURE_STAND_IN:-}" ]; then
    printf '%s\0' "task=$2" "key=$([ ! -r "$key_file" ] || cat "$key_file")"
    for name in PERDURE_PORT PERDURE_TLS PERDURE_TLS_INSECURE PERDURE_TLS_CA PERDURE_TLS_CERT PERDURE_USERNAME PERDURE_PASSWORD \
      PERDURE_KEY_FILE PERDURE_REQUEST PERDURE_CHECKSUMS PERDURE_LOCK_SECONDS PERDURE_STAND_IN verb account old new sharded; do
      eval "printf '%s\\0' \"$name=\${$name:-}\""
    done
    exit 0
  fi
  ! has_memory "$1" && command -v bash >/dev/null || return 0
  [ "$tls" != true ] || command -v openssl >/dev/null || return 0
  echo "$NO_ROOM" >&2
  exit 1
}
