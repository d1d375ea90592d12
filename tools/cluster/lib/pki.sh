# shellcheck shell=bash
# One CA, and the certificates and kubeconfigs that it signs.

new_certificate() { # NAME SUBJECT [OPENSSL ARGS]
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "$2" \
    -keyout "$STATE/pki/$1.key" -out "$STATE/pki/$1.crt" "${@:3}" 2>>"$STATE/log/openssl.log"
}

create_ca() {
  new_certificate ca /CN=bed
  openssl ecparam -name prime256v1 -genkey -noout -out "$STATE/pki/service-accounts.key"
}

issue_certificate() { # NAME SUBJECT [ALTERNATIVE NAMES]
  new_certificate "$1" "$2" -CA "$STATE/pki/ca.crt" -CAkey "$STATE/pki/ca.key" \
    -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth ${3:+-addext "subjectAltName=$3"}
}

write_kubeconfig() { # NAME SUBJECT
  issue_certificate "$1" "$2"
  cat >"$STATE/$1.conf" <<END
apiVersion: v1
kind: Config
current-context: bed
contexts: [{name: bed, context: {cluster: bed, user: $1}}]
clusters:
  - name: bed
    cluster:
      server: https://$HUB:6443
      certificate-authority-data: $(base64 -w0 "$STATE/pki/ca.crt")
users:
  - name: $1
    user:
      client-certificate-data: $(base64 -w0 "$STATE/pki/$1.crt")
      client-key-data: $(base64 -w0 "$STATE/pki/$1.key")
END
}
