# shellcheck shell=sh disable=SC2034,SC2154,SC2086
# Derives a client's connection from the server's configuration. Sets $bootstrap and $target, and defines `properties`.

# The DataPolicy's port and login apply to brokers, so ignore them on a controller-only node.
case $roles in *broker*) ;; *) unset PERDURE_PORT PERDURE_PASSWORD PERDURE_PASSWORD_FILE PERDURE_PASSWORD_VARIABLE ;; esac
for each in $listeners; do
  [ "${each##*:}" != "${PERDURE_PORT:-}" ] || listener=${each%%:*} found=1
done
[ -z "${PERDURE_PORT:-}" ] || [ -n "${found:-}" ] || { echo "no listener has port $PERDURE_PORT" >&2; exit 1; }
# shellcheck disable=SC2046
target=$(address $(split advertised.listeners) $(split controller.quorum.voters | tr ' ' '\n' |
  sed -n "s|^$(setting node.id)@|$(setting controller.listener.names | cut -d, -f1)://|p") $listeners)
case $target in :* | 0.0.0.0:*) target=$(hostname -f 2>/dev/null || echo localhost):${target##*:} ;; esac

lower() { printf '%s\n' "$1" | tr '[:upper:]' '[:lower:]'; }
prefix=listener.name.$(lower "$listener")
protocol=$(split listener.security.protocol.map | tr ' ' '\n' | grep -i "^$listener:" | cut -d: -f2)
case ${protocol:-$listener} in SSL | SASL_*) protocol=${protocol:-$listener} ;; *) protocol=PLAINTEXT ;; esac
case ${PERDURE_TLS:-} in
true) protocol=$(echo "$protocol" | sed 's/PLAINTEXT/SSL/') ;;
false) protocol=$(echo "$protocol" | sed 's/SSL$/PLAINTEXT/') ;;
esac
case $roles in
*broker*) bootstrap=--bootstrap-server mechanism=$(setting sasl.mechanism.inter.broker.protocol) ;;
*) bootstrap=--bootstrap-controller mechanism=$(setting sasl.mechanism.controller.protocol) ;;
esac
enabled=$(split "$prefix.sasl.enabled.mechanisms" sasl.enabled.mechanisms)
case " $enabled " in *" $mechanism "*) ;; *) mechanism=${enabled%% *} ;; esac
mechanism=${mechanism:-GSSAPI}

# Quotes a string for a JAAS entry in a properties file. Both formats treat backslashes as escapes.
quoted() { printf '"%s"' "$(printf '%s\n' "$1" | sed 's/[\\"]/\\&/g; s/\\/\\\\/g')"; }
sasl() {
  echo "sasl.mechanism=$mechanism"
  jaas=$(argument 's/^-Djava\.security\.auth\.login\.config==*//p' | tail -n 1)
  if [ -r "$jaas" ]; then
    for section in KafkaServer "$(lower "$listener").KafkaServer"; do
      tr '\n\t' '  ' <"$jaas" | sed -n "s/^/ /; s/\\\\/&&/g; s/.*[ ;]$section *{ *\\([^;]*;\\).*/sasl.jaas.config=\\1/p"
      echo
    done
  fi
  printf '%s\n' "$config" | sed -n "s/^$prefix\\.$(lower "$mechanism")\\.\\(sasl\\.jaas\\.\\|sasl\\.login\\.\\)/\\1/p"
  secret PERDURE_PASSWORD "${PERDURE_PASSWORD_VARIABLE:-PERDURE_PASSWORD}"
  [ -n "$secret" ] || return 0
  case $mechanism in SCRAM-*) module=scram.Scram ;; *) module=plain.Plain ;; esac
  printf 'sasl.jaas.config=org.apache.kafka.common.security.%sLoginModule required username=%s password=%s;\n' \
    "$module" "$(quoted "${PERDURE_USERNAME:-}")" "$(quoted "$secret")"
}

pem() { printf '%s=' "$1"; sed 's/$/\\n/' "$2" | tr -d '\r\n'; echo; }
tls() {
  stores=$(printf '%s\n' "$config" | grep '^ssl\.'; printf '%s\n' "$config" | sed -n "s/^$prefix\\.ssl\\./ssl./p")
  [ -z "${PERDURE_TLS_CA:-}" ] || stores=$(printf '%s\n' "$stores" | grep -v '^ssl\.truststore\.'
    echo ssl.truststore.type=PEM; pem ssl.truststore.certificates "$PERDURE_TLS_CA")
  [ -z "${PERDURE_TLS_CERT:-}" ] || stores=$(printf '%s\n' "$stores" | grep -v '^ssl\.key'
    echo ssl.keystore.type=PEM; pem ssl.keystore.certificate.chain "$PERDURE_TLS_CERT"
    pem ssl.keystore.key "${PERDURE_TLS_KEY:-$PERDURE_TLS_CERT}")
  printf '%s\n' "$stores"
  [ "${PERDURE_TLS_INSECURE:-}" != true ] || echo ssl.endpoint.identification.algorithm=
}

# Prints the client's properties file. A key may be printed twice, in which case Kafka uses the later value.
properties() {
  printf '%s\n' "$config" | grep '^\(config\.providers\|sasl\.kerberos\.\|sasl\.oauthbearer\.\)'
  printf '%s\n' "security.protocol=$protocol" request.timeout.ms=5000 default.api.timeout.ms=10000 \
    socket.connection.setup.timeout.ms=3000
  case $protocol in SASL_*) sasl ;; esac
  case $protocol in *SSL) tls ;; esac
  [ "$1" = add-controller ] || return 0
  # Also print the controller's identity and endpoint, because `add-controller` reads them from the client's properties
  # file.
  listener=$(setting controller.listener.names | cut -d, -f1)
  # shellcheck disable=SC2046
  endpoint=$(address $(split advertised.listeners) $listeners)
  case $endpoint in :* | 0.0.0.0:*) endpoint=$(hostname -f):${endpoint##*:} ;; esac
  printf '%s\n' "node.id=$(setting node.id)" "process.roles=$roles" "metadata.log.dir=$metadata" \
    "controller.listener.names=$listener" "listeners=$listener://$endpoint"
}
