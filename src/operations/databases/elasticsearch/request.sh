# shellcheck shell=sh disable=SC2154
# Sends requests to the node in this container, and prints each response on one line and its status on the next.
# Arguments: default user, port, TLS (true, false or empty), pod address, method, body, then the paths.
user=$1 port=$2 tls=$3 address=$4 method=$5 body=$6
shift 6
secret "${PERDURE_PASSWORD_VARIABLE:-PERDURE_PASSWORD}" ELASTIC_PASSWORD ELASTICSEARCH_PASSWORD OPENSEARCH_PASSWORD \
  OPENSEARCH_INITIAL_ADMIN_PASSWORD
user=${PERDURE_USERNAME:-${ELASTIC_USERNAME:-${ELASTICSEARCH_USERNAME:-${OPENSEARCH_USERNAME:-$user}}}}
home=/usr/share/elasticsearch
[ -d $home ] || home=/usr/share/opensearch
[ -n "$tls" ] || ! grep -qsE '^[a-z.]*(http\.ssl|ssl\.http)\.enabled: *true' "${ES_PATH_CONF:-${OPENSEARCH_PATH_CONF:-$home/config}}"/*search.yml ||
  tls=true
case ${PERDURE_TLS:-$tls} in true) scheme=https other=http ;; *) scheme=http other=https ;; esac

option() {
  case $2 in '') ;; *[\"\\]*) printf '%s = "%s"\n' "$1" "$(printf %s "$2" | sed 's/["\\]/\\&/g')" ;; *) printf '%s = "%s"\n' "$1" "$2" ;; esac
}
# send SCHEME ADDRESS PATH...
send() {
  {
    name=localhost
    # The connection never leaves the pod, so the certificate is verified only if the policy names a CA.
    if [ -n "${PERDURE_TLS_CA:-}" ] && [ -z "${PERDURE_TLS_INSECURE:-}" ]; then name=$(hostname -f 2>/dev/null || uname -n); else echo insecure; fi
    case $2 in *:*) option connect-to "::[$2]:" ;; *) option connect-to "::$2:" ;; esac
    option user "${secret:+$user:$secret}"
    option cacert "${PERDURE_TLS_CA:-}"
    option cert "${PERDURE_TLS_CERT:-}"
    option key "${PERDURE_TLS_KEY:-}"
    option data-raw "$body"
    base=$1://$name:$port
    shift 2
    for path; do option url "$base/$path"; done
  } | curl -q -sSg --noproxy '*' --max-time 60 -K - -X "$method" -H 'Content-Type: application/json' -w '\n%{http_code}\n' 2>&1
}

host=127.0.0.1
reply=$(send $scheme $host "$@"); status=$?
# Connection refused: the node may listen only on the pod's address.
[ $status != 7 ] || [ -z "$address" ] || { host=$address; reply=$(send $scheme "$host" "$@"); status=$?; }
# A failed handshake or an empty reply means that the node uses the other protocol, so switch between HTTP and HTTPS.
case ${PERDURE_TLS:-}$status in 1 | 35 | 52 | 56) reply=$(send $other "$host" "$@"); status=$? ;; esac
[ $status = 0 ] || { printf '%s\n' "$reply" | grep -m 1 'curl' >&2; exit 1; }
printf '%s\n' "$reply"
