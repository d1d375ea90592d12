# shellcheck shell=sh disable=SC2154
# dump login|anonymous OPTION...: runs mongodump on this member.
dump() {
  [ "$1" != login ] || set -- "$@" --username="$username" --authenticationDatabase=admin
  shift
  # MongoDB's tools have no option to skip just the host name check. That check would fail, because certificates do not
  # name the loopback address.
  [ "$tls" != true ] || set -- "$@" --ssl --tlsInsecure ${certificate:+--sslPEMKeyFile="$certificate"}
  # Without a terminal, mongodump reads the password from stdin.
  printf '%s\n' "$password" | mongodump --host=127.0.0.1 --port="$port" "$@"
}
