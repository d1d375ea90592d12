# shellcheck shell=sh disable=SC2154
# $header is what header.js printed. With --oplog, the dump includes the writes made while it runs, and restores to its end.
set -- --host=127.0.0.1 --port="$port" --archive
case $header in *'perdure-mongodb||'*) ;; *) set -- "$@" --oplog ;; esac
case $header in login*) set -- "$@" --username="$username" --authenticationDatabase=admin ;; esac
# The tools cannot skip only the check of the host name, and a certificate does not name the loopback address.
[ "$tls" != true ] || set -- "$@" --ssl --tlsInsecure ${certificate:+--sslPEMKeyFile="$certificate"}
printf '%s\n' "$header" | sed 1d
# Without a terminal, mongodump reads the password from stdin.
printf '%s\n' "$password" | mongodump "$@"
# The oplog carries a replica set's schema changes, and mongodump itself fails on a rename.
case $header in *'perdure-mongodb||'*)
  after=$(mongo_shell "$script")
  [ "$after" = "$header" ] || { echo 'the schema changed during the dump. Back up again after the schema change' >&2; exit 1; } ;;
esac
