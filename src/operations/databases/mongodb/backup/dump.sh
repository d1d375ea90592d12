# shellcheck shell=sh disable=SC2154
# dump login|anonymous OPTION...: runs mongodump on this member.
dump() {
  [ "$1" != login ] || set -- "$@" --username="$username" --authenticationDatabase=admin
  shift
  # Certificates do not name the loopback address, so the host name check would fail. MongoDB's tools cannot skip just
  # that check, so --tlsInsecure turns off all verification.
  [ "$tls" != true ] || set -- "$@" --ssl --tlsInsecure ${certificate:+--sslPEMKeyFile="$certificate"}
  # Without a terminal, mongodump reads the password from stdin.
  printf '%s\n' "$password" | mongodump --host=127.0.0.1 --port="$port" "$@" &
  within_memory mongodump $!
}
