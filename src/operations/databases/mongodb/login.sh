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
export PERDURE_LOCK_SECONDS="$lock_seconds" PERDURE_USERNAME="$username" PERDURE_PASSWORD="$password" PERDURE_KEY_FILE="$key_file"
command -v mongosh >/dev/null || { echo 'the image has no mongosh; MongoDB 5.0 or later is required' >&2; exit 1; }
has_memory() { [ "$(free_memory)" -ge $(($1 * 1048576)) ]; }
lacks_memory() { echo "the container has too little free memory for $1. Raise its limit to 300 MiB above what MongoDB uses" >&2; return 1; }
# within_memory PROGRAM PID: waits for a child process, but kills it before the container runs out of memory. MongoDB's
# clients are as large as a small server, and grow fastest while they start.
within_memory() {
  looks=0
  has_memory 1024 || while kill -0 "$2" 2>/dev/null; do
    has_memory 48 || { kill -KILL "$2"; wait "$2" 2>/dev/null || :; lacks_memory "$1"; return; }
    looks=$((looks + 1))
    if [ "$looks" -lt 250 ]; then sleep 0.02; else sleep 0.2; fi
  done
  wait "$2"
}
# run_mongosh SCRIPT: HOME is set to /dev/null, so that mongosh leaves no log file behind.
run_mongosh() {
  has_memory 160 || lacks_memory mongosh || return
  HOME=/dev/null MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING=1 mongosh --nodb --norc --quiet --eval "$1" </dev/null &
  within_memory mongosh $!
}
# mongo_shell SCRIPT: runs the script in mongosh, and prints what it passes to `emit`.
mongo_shell() {
  printed=$(run_mongosh "$1" 2>&1) ||
    { printf '%s\n' "$printed" | sed '/^perdure:/d; /^Warning: Could not access file/d; /^$/d' >&2; return 1; }
  printf '%s\n' "$printed" | sed -n 's/^perdure://p'
}
