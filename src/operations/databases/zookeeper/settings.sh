# shellcheck shell=sh disable=SC2154,SC2034
# Reads the running server's configuration, and defines `talk` for sending requests to the server.
# `talk` needs bash for /dev/tcp. Every ZooKeeper image has bash, because ZooKeeper's own scripts need it.
find_java org.apache.zookeeper.server.quorum.QuorumPeerMain
cd "$server/cwd" 2>/dev/null || :
configuration=$(argument "\$p")
setting() { sed -n "s/[[:space:]]*\$//; s/^[[:space:]]*$1[[:space:]]*=[[:space:]]*//p" "${2:-$configuration}" | tail -n 1; }
data=$(setting dataDir) log=$(setting dataLogDir)
if ! { data=$(readlink -f "$data") && log=$(readlink -f "${log:-$data}"); }; then echo "cannot find dataDir in $configuration" >&2; exit 1; fi
id=$(cat "$data/myid" 2>/dev/null) || :
host=$(setting clientPortAddress) port=$(setting clientPort)
dynamic=$(setting dynamicConfigFile)
own=$(setting "server\.$id" "$dynamic")
case $own in *\;*:*) own=${own#*;} host=${own%:*} port=${own##*:} ;; *\;*) port=${own#*;} ;; esac
case $host in '' | 0.0.0.0 | *::*) host=127.0.0.1 ;; esac
port=${PERDURE_PORT:-$port}
[ -n "$port" ] || { echo "$configuration has no clientPort without TLS" >&2; exit 1; }
# talk SCRIPT: runs the script with a connection to the client port on descriptor 3.
talk() { timeout 4 bash -c "exec 3<>\"/dev/tcp/\$0/\$1\" && $1" "$host" "$port"; }
