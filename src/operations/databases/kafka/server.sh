# shellcheck shell=sh disable=SC2034,SC2154
# Finds the server process, and reads the configuration file and the overrides on its command line.
find_java kafka.Kafka
set -f
file=$(argument '/^kafka\.Kafka$/{n;p;}')
case $file in /*) ;; *) file=$server/cwd/$file ;; esac
[ -r "$file" ] || { echo "cannot read the server's configuration file $file" >&2; exit 1; }

# One KEY=VALUE per line.
config=$(
  sed -e 's/\r$//; /^[[:space:]]*[#!]/d' "$file" |
    sed -e ':more' -e '/\\$/{N;s/\\\n[[:space:]]*//;b more' -e '}' \
      -e 's/^[[:space:]]*\([^=:[:space:]]*\)[[:space:]]*[=:][[:space:]]*/\1=/'
  echo
  argument '/^--override$/{n;p;}; s/^--override=//p'
)
# setting KEY...: prints the value of the first of these keys that is set.
setting() {
  for key; do
    value=$(printf '%s\n' "$config" | sed -n "s/^$key=//p" | sed -n '$ {s/\\\([:=]\)/\1/g; s/[[:space:]]*$//; p;}')
    [ -z "$value" ] || break
  done
  printf '%s\n' "$value"
}
split() { setting "$@" | tr ',' ' '; }

roles=$(setting process.roles)
# A server without roles is a broker that uses ZooKeeper.
roles=${roles:-broker,zookeeper}
directories=$(split log.dirs log.dir)
directories=${directories:-/tmp/kafka-logs}
metadata=$(setting metadata.log.dir)
metadata=${metadata:-${directories%% *}}

# Connect through the listener that the servers use among themselves, because the server's configuration has the
# credentials for that listener.
case $roles in
*broker*) listener=$(setting inter.broker.listener.name security.inter.broker.protocol) ;;
*) listener=$(setting controller.listener.names) ;;
esac
listener=${listener%%,*}
listener=${listener:-PLAINTEXT}
listeners=$(split listeners)
listeners=${listeners:-PLAINTEXT://:9092}
# address ENDPOINT...: prints the HOST:PORT of $listener.
address() { printf '%s\n' "$@" | grep -i "^$listener://" | sed -n '1s|.*//||p'; }
