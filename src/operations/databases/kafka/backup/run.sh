# shellcheck shell=sh disable=SC2154
# Runs java/Main.java with the broker's JVM and libraries. $1: the jar in base64, $2: the action, $3: an optional name.
# Main.java writes a report. The report is saved in $scratch.$3.report if a name is given, and printed otherwise.
report=/dev/fd/4
[ -z "$3" ] || report=$scratch.$3.report
work=$(mktemp -d "$scratch.XXXXXX") || exit 1
trap 'rm -rf "$work"' EXIT
printf %s "$1" | base64 -d >"$work/program.jar" || exit 1
libraries=$(argument '/^-cp$/{n;p;}')
# Change to the server's working directory, because the class path may be relative.
cd -P "$server/cwd" 2>/dev/null || :
unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
{
  { properties "$2"; echo "bootstrap.servers=$target"; } |
    "$(argument 1p)" -Xms32m -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -XX:+ExitOnOutOfMemoryError \
      -Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory \
      -cp "$work/program.jar:${libraries:-$CLASSPATH}" Main "$report" "$2" >"$work/log" 2>&1
} 3<&0 4>&1 || { tail -n 1 "$work/log" >&2; exit 1; }
