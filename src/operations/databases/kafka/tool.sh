# shellcheck shell=sh disable=SC2154,SC2086
# Runs one of Kafka's tools. Arguments: the tool's name, its option for a configuration file, and its other arguments.
# The configuration is piped to the tool's stdin, to keep credentials out of arguments and files. This script's own
# stdin is therefore passed on as /dev/fd/3.
name=$1 option=$2
shift 2

home=$(argument '/^-cp$/{n;p;}' | tr ':' '\n' | sed -n 's|/bin/\.\./.*||p' | head -n 1)
case $home in /*) ;; *) home=$server/cwd/$home ;; esac
tool=$(PATH=$home/bin:$PATH; command -v "kafka-$name.sh" || command -v "kafka-$name") ||
  { echo "this image has no kafka-$name.sh" >&2; exit 1; }

# Clear the server's JVM options. With them, the tool would try to open the server's JMX, debug and exporter ports, and
# reserve an equally large heap. Kafka's scripts create LOG_DIR if it is missing, so point it at /tmp.
unset JMX_PORT KAFKA_JMX_PORT KAFKA_OPTS KAFKA_DEBUG KAFKA_GC_LOG_OPTS JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
export LOG_DIR=/tmp KAFKA_HEAP_OPTS='-Xms16m -Xmx256m' KAFKA_JMX_OPTS=-Djava.awt.headless=true
export KAFKA_JVM_PERFORMANCE_OPTS='-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData'
# Use Log4j's simple logger, because loading the normal logging configuration would take a third of the tool's run time.
export KAFKA_LOG4J_OPTS=-Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory
# kafka-cluster.sh takes these options after its subcommand. The other tools take them before the subcommand.
subcommand=''
[ "$name" != cluster ] || { subcommand=$1; shift; }
output=$(printf '%s\n' "$(cat)" | { properties "$@" | "$tool" $subcommand "$bootstrap" "$target" "$option" /dev/stdin "$@" 2>&1; } 3<&0) ||
  { printf '%s\n' "$output" | grep -v '^[[:space:]]*\(at \|\.\.\. \|$\)' | tail -n 2 >&2; exit 1; }
printf '%s\n' "$output"
