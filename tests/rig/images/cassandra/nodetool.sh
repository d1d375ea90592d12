#!/bin/sh
# Stands in for bin/nodetool, and takes the same variables.
# shellcheck disable=SC2046,SC2086
home=$(dirname "$0")/..
# shellcheck source=/dev/null
. "$home/bin/share-classes.sh"
exec java "@$home/conf/modules" -ea -cp "$home/libs/*" $(share_classes nodetool) ${JVM_OPTS:-} -Xmx"${MAX_HEAP_SIZE:-128m}" \
  -Dlogback.configurationFile="$home/conf/logback-tools.xml" org.apache.cassandra.tools.NodeTool "$@"
