# shellcheck shell=sh disable=SC2154
# Finds the port, TLS files and credentials, exports them for connect.js, and defines `mongo_shell`.
arguments='' configured=''
for process in /proc/[0-9]*; do
  { read -r name <"$process/comm"; } 2>/dev/null || continue
  case $name in mongod | mongos) arguments=$(tr '\0' '\n' <"$process/cmdline" | sed '/^--/s/=/\n/'); break ;; esac
done
argument() { printf '%s\n' "$arguments" | sed -nE "/^($1)\$/{n;p;}" | tail -n 1; }
configuration=$(argument '--config|-f')
[ ! -r "$configuration" ] || configured=$(sed -E 's/[[:space:]]+#.*//' "$configuration" | tr -d "\"'")
# Extract the `net` section of the configuration file, because other sections have keys with the same names, such as
# operationProfiling.mode and security.kmip.port.
network=$(printf '%s\n' "$configured" | tr -d '\r' | sed -n '/^[A-Za-z]/h; G; /\nnet[.:]/P')
# setting OPTIONS KEYS: reads a setting from the server's command line, or else from the net section of its
# configuration file.
setting() {
  value=$(argument "$1")
  [ -n "$value" ] || value=$(printf '%s\n' "${network:-$configured}" | sed -nE "s/^ *([a-z.]+\.)?($2): *([^ ]+) *\$/\3/p" | tail -n 1)
  printf '%s\n' "$value"
}
port=${PERDURE_PORT:-$(setting --port port)}
case $arguments$configured in *shardsvr*) : "${port:=27018}" ;; *configsvr*) : "${port:=27019}" ;; esac
tls=${PERDURE_TLS:-}
case $(setting '--(tls|ssl)Mode' mode) in require* | prefer*) : "${tls:=true}" ;; esac
ca=${PERDURE_TLS_CA:-$(setting '--(tls|ssl)CAFile' CAFile)} certificate=${PERDURE_TLS_CERT:-}
# A server with a CA file asks for a client certificate. The server's own certificate will do, because it is signed by
# that CA.
[ -z "$(setting '--(tls|ssl)CAFile' CAFile)" ] ||
  : "${certificate:=$(setting '--tlsCertificateKeyFile|--sslPEMKeyFile' 'certificateKeyFile|PEMKeyFile')}"
: "${ca:=$(printf '%s\n' "${MONGODB_CLIENT_EXTRA_FLAGS:-}" | sed -n 's/.*--tlsCAFile[= ]\([^ ]*\).*/\1/p')}"
# $cluster_role is shardsvr, configsvr or mongos in a sharded cluster, and empty otherwise.
cluster_role=$(printf '%s\n' "$arguments" "$configured" | sed -nE 's/^(--|[^#]*clusterRole: *)(shardsvr|configsvr).*/\2/p' | tail -n 1)
[ "$name" != mongos ] || cluster_role=mongos
# A shard does not know the cluster's users, and often has no users of its own. connect.js then logs in with the key
# file, unless the DataPolicy names a login.
key_file=''
if [ -n "$cluster_role" ] && [ -z "${PERDURE_USERNAME:-}${PERDURE_PASSWORD:-}${PERDURE_PASSWORD_FILE:-}${PERDURE_PASSWORD_VARIABLE:-}" ]; then
  key_file=$(network='' setting --keyFile keyFile)
fi
secret PERDURE_USERNAME MONGO_INITDB_ROOT_USERNAME MONGODB_INITDB_ROOT_USERNAME MONGODB_ROOT_USER MONGODB_INITIAL_PRIMARY_ROOT_USER
username=${secret:-root}
secret "${PERDURE_PASSWORD_VARIABLE:-PERDURE_PASSWORD}" PERDURE_PASSWORD MONGO_INITDB_ROOT_PASSWORD MONGODB_INITDB_ROOT_PASSWORD \
  MONGODB_ROOT_PASSWORD MONGODB_INITIAL_PRIMARY_ROOT_PASSWORD
password=$secret
export PERDURE_PORT="${port:=27017}" PERDURE_TLS="$tls" PERDURE_TLS_CA="$ca" PERDURE_TLS_CERT="$certificate"
export PERDURE_USERNAME="$username" PERDURE_PASSWORD="$password" PERDURE_KEY_FILE="$key_file"
command -v mongosh >/dev/null || { echo 'the image has no mongosh; MongoDB 5.0 or later is required' >&2; exit 1; }
# mongo_shell SCRIPT: runs the script in mongosh, and prints what it passes to `emit`. HOME is set to /dev/null, so that
# mongosh leaves no log file behind.
mongo_shell() {
  printed=$(HOME=/dev/null MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING=1 mongosh --nodb --norc --quiet --eval "$1" 2>&1 </dev/null) ||
    { printf '%s\n' "$printed" | sed '/^perdure:/d; /^Warning: Could not access file/d; /^$/d' >&2; return 1; }
  printf '%s\n' "$printed" | sed -n 's/^perdure://p'
}
