# shellcheck shell=sh disable=SC2154,SC2086
# Runs one of Kafka's tools: NAME, its option for a configuration file, and its other arguments. The tool reads its configuration
# from a pipe, so that no credential is in an argument or a file. Our standard input is its /dev/fd/3.
name=$1 option=$2
shift 2

home=$(argument '/^-cp$/{n;p;}' | tr ':' '\n' | sed -n 's|/bin/\.\./.*||p' | head -n 1)
case $home in /*) ;; *) home=$server/cwd/$home ;; esac
tool=$(PATH=$home/bin:$PATH; command -v "kafka-$name.sh" || command -v "kafka-$name") ||
  { echo "this image has no kafka-$name.sh" >&2; exit 1; }

# The server's options would open its JMX, debug and exporter ports again, and reserve its heap. Kafka's scripts create LOG_DIR.
unset JMX_PORT KAFKA_JMX_PORT KAFKA_OPTS KAFKA_DEBUG KAFKA_GC_LOG_OPTS JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
export LOG_DIR=/tmp KAFKA_HEAP_OPTS='-Xms16m -Xmx256m' KAFKA_JMX_OPTS=-Djava.awt.headless=true
export KAFKA_JVM_PERFORMANCE_OPTS='-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData'
# Reading the logging configuration would take a third of the tool's time.
export KAFKA_LOG4J_OPTS=-Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory
# kafka-cluster.sh takes these options after its subcommand, the other tools before it.
subcommand=''
[ "$name" != cluster ] || { subcommand=$1; shift; }
output=$(printf '%s\n' "$(cat)" | { properties "$@" | "$tool" $subcommand "$bootstrap" "$target" "$option" /dev/stdin "$@" 2>&1; } 3<&0) ||
  { printf '%s\n' "$output" | grep -v '^[[:space:]]*\(at \|\.\.\. \|$\)' | tail -n 2 >&2; exit 1; }
printf '%s\n' "$output"
