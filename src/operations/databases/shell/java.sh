# shellcheck shell=sh
# find_java CLASS: sets $server to the /proc directory of the JVM with that main class, and $arguments to its arguments, one a line.
find_java() {
  for server in /proc/[0-9]*; do
    { read -r arguments <"$server/comm"; } 2>/dev/null || continue
    [ "$arguments" = java ] || continue
    arguments=$({ tr '\0' '\n' <"$server/cmdline"; } 2>/dev/null)
    if printf '%s\n' "$arguments" | grep -qxF "$1"; then return 0; fi
  done
  echo "no $1 process is running in this container" >&2
  exit 1
}
# argument SCRIPT: runs a sed script on the JVM's arguments.
argument() { printf '%s\n' "$arguments" | sed -n "$1"; }
# jar_version NAME: finds NAME-VERSION.jar among the JVM's open files, and prints VERSION. NAME is a regular expression.
jar_version() (
  set +f
  readlink "$server"/fd/* 2>/dev/null | sed -n "s|.*/$1-\\([0-9][0-9.]*[0-9]\\)[^/]*\\.jar\$|\\1|p" | head -n 1
)
# accepts HOST PORT: whether a server of this container listens there. An empty or wildcard host means the local host.
accepts() {
  case $1 in '' | 0.0.0.0 | ::) set -- 127.0.0.1 "$2" ;; esac
  # shellcheck disable=SC2016
  bash -c ': <>"/dev/tcp/$0/$1"' "$1" "$2" 2>/dev/null
}
