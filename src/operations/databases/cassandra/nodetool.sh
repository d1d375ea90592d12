# shellcheck shell=sh disable=SC2154
# Runs nodetool with the server's JMX port and login. After $1 seconds the client is ended and `running`
# is printed; the server continues the operation.
patience=$1
shift
port=${PERDURE_PORT:-$(property 'cassandra\.jmx\.[a-z]*\.port')}
set -- -p "${port:-7199}" "$@"
[ "${PERDURE_TLS:-$(property 'com\.sun\.management\.jmxremote\.ssl')}" != true ] || set -- --ssl "$@"

user=${PERDURE_USERNAME:-}
secret PERDURE_PASSWORD "${PERDURE_PASSWORD_VARIABLE:-PERDURE_PASSWORD}"
if [ -z "$secret" ] && [ "$(property 'com\.sun\.management\.jmxremote\.authenticate')" = true ]; then
  passwords=$(property 'com\.sun\.management\.jmxremote\.password\.file')
  if [ -n "$(property 'cassandra\.jmx\.remote\.login\.config')" ]; then
    user=${user:-${CASSANDRA_USER:-cassandra}}
    secret CASSANDRA_PASSWORD
  elif [ -r "$passwords" ]; then
    while read -r name secret || [ -n "$name" ]; do
      case $name in '' | '#'*) ;; "${user:-$name}") user=$name && break ;; esac
    done <"$passwords"
  fi
fi
[ -z "$secret" ] || set -- -u "$user" -pwf /dev/stdin "$@"

# Clear the server's JVM options. With them, nodetool would reserve a heap as large as the server's, and try to open the
# ports that the server's Java agents already use.
unset JVM_EXTRA_OPTS JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS JAVA_AGENT
export MAX_HEAP_SIZE=128m HEAP_NEWSIZE=32m JVM_OPTS='-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData'
output=$(printf '%s %s\n' "$user" "$secret" | timeout "$patience" nodetool "$@" 2>&1)
case $? in
0) printf '%s\n' "$output" ;;
124 | 143) echo running ;;
# nodetool reports some errors on standard output, followed by a stack trace.
*) printf '%s\n' "$output" | sed '/^-- StackTrace/,$d' >&2 && exit 1 ;;
esac
