#!/bin/bash
# Starts Elasticsearch or OpenSearch as their official images do: variables with dotted names become settings, and
# ELASTIC_PASSWORD becomes the bootstrap password. $1: elasticsearch or opensearch. $2: the release's home directory.
set -e
name=$1 release=$2 home=/usr/share/$1
config=/tmp/config
mkdir -p $config /tmp/logs
cp "$release/config/$name.yml" $config/
[ ! -d "$home/config" ] || cp -rL "$home"/config/* $config/
cat > $config/log4j2.properties <<END
appender.console.type = Console
appender.console.name = console
appender.console.layout.type = PatternLayout
appender.console.layout.pattern = %d %p %c{1} %m%n
rootLogger.level = info
rootLogger.appenderRef.console.ref = console
END
# Several of these share two cores in a test.
{
  grep -vE 'G1|gc\.log|InitiatingHeap|HeapDump|ErrorFile' "$release/config/jvm.options"
  printf '%s\n' -XX:+UseParallelGC -XX:ParallelGCThreads=1 -XX:-UseG1GC -XX:TieredStopAtLevel=1 -XX:-AlwaysPreTouch -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote
} > $config/jvm.options
# The launcher starts several more JVMs.
export _JAVA_OPTIONS='-XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote'
export ES_PATH_CONF=$config OPENSEARCH_PATH_CONF=$config
[ -z "$ELASTIC_PASSWORD" ] || "$release/bin/$name-keystore" add -xf bootstrap.password <<< "$ELASTIC_PASSWORD"
settings=(-E "path.data=$home/data" -E path.logs=/tmp/logs -E cluster.routing.allocation.disk.threshold_enabled=false)
while IFS= read -r -d '' variable; do
  [[ ! $variable =~ ^[a-z_]+\.[a-z_.]+= ]] || settings+=(-E "$variable")
done < /proc/$$/environ
[ "$(ulimit -Hn)" -ge 65535 ] || export LD_PRELOAD=${0%/*}/open-files.so
exec "$release/bin/$name" "${settings[@]}"
