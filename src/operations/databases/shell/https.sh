# shellcheck shell=sh disable=SC2154
# Sends an HTTP request with curl from inside the pod. Unlike the API server's pod proxy, curl can send credentials,
# present a client certificate and verify the server.
# $1: port, $2: path, $3: body.
quoted() { printf '%s' "$1" | sed 's/["\\]/\\&/g'; }
option() { [ -z "$2" ] || printf '%s = "%s"\n' "$1" "$(quoted "$2")"; }
secret "${PERDURE_PASSWORD_VARIABLE:-PERDURE_PASSWORD}"
scheme=http host=127.0.0.1
# With TLS, connect by the pod's host name, because the certificate does not name the loopback address.
[ "${PERDURE_TLS:-}" != true ] || scheme=https host=$(hostname -f 2>/dev/null || hostname)
{
  option user "${secret:+${PERDURE_USERNAME:-}:$secret}"
  option cacert "${PERDURE_TLS_CA:-}"
  option cert "${PERDURE_TLS_CERT:-}"
  option key "${PERDURE_TLS_KEY:-}"
  option data-raw "${3:-}"
  [ -z "${PERDURE_TLS_INSECURE:-}" ] || echo insecure
} | curl -fsSg --noproxy '*' -K - -H 'Content-Type: application/json' "$scheme://$host:$1/$2"
