#!/bin/bash
# Stands in for kafka-run-class.sh, which is not on Maven Central, and takes the same variables.
# shellcheck disable=SC2086
home=$(dirname "$0")/..
jars=("$home"/libs/*)
classpath=$(IFS=:; echo "${jars[*]}")
jmx=${KAFKA_JMX_OPTS:--Dcom.sun.management.jmxremote.authenticate=false -Dcom.sun.management.jmxremote.ssl=false}
# shellcheck source=/dev/null
. "$home/bin/share-classes.sh"
[ "$1" = kafka.Kafka ] || shared=$(share_classes "$1")
exec "${JAVA_HOME:+$JAVA_HOME/bin/}java" ${KAFKA_HEAP_OPTS:--Xmx256M} ${KAFKA_JVM_PERFORMANCE_OPTS:--XX:+UseG1GC} \
  -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote $jmx ${JMX_PORT:+-Dcom.sun.management.jmxremote.port=$JMX_PORT} \
  ${KAFKA_LOG4J_OPTS:--Dlog4j2.configurationFile=$home/config/tools-log4j2.yaml} -cp "$classpath" ${shared:-} ${KAFKA_OPTS:-} "$@"
