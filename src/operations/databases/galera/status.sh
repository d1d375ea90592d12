# shellcheck shell=sh
# Prints the wsrep status of a running server, or else the state that it saved when it stopped. $1 may be its data directory.
if answer=$(query 2>&1); then printf '%s\n' "$answer"; exit 0; fi
case $answer in *'ERROR 2002'*)
  for directory in "$1" /var/lib/mysql /bitnami/mariadb/data; do
    [ -r "$directory/grastate.dat" ] || continue
    sed -nE 's/^(uuid|seqno|safe_to_bootstrap): */\1\t/p' "$directory/grastate.dat"
    printf 'end\tstopped\n'
    exit 0
  done ;;
esac
printf '%s\n' "$answer" >&2
exit 1
