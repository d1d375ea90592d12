# shellcheck shell=sh
# Prints the wsrep status of a running server. For a stopped server, prints the state in grastate.dat. $1 is the data
# directory, if the server's command line names it.
if answer=$(query 2>&1); then printf '%s\n' "$answer"; exit 0; fi
directory=${1:-$(my_print_defaults --mysqld 2>/dev/null | sed -n 's/^--datadir=//p' | tail -n 1)}
: "${directory:=/var/lib/mysql}"
case $answer in *'ERROR 2002'*)
  # A refused connection does not prove that the server is stopped: it may be starting or shutting down, and
  # grastate.dat may then be outdated. So read that file only if there is no server process.
  if grep -qsxE 'mariadbd|mysqld' /proc/[0-9]*/comm; then
    [ ! -e "$directory/wsrep_sst.pid" ] || { printf 'end\tjoining\n'; exit 0; }
  elif sed -nE 's/^(uuid|seqno|safe_to_bootstrap): */\1\t/p' "$directory/grastate.dat" 2>/dev/null; then
    printf 'end\tstopped\n'
    exit 0
  fi ;;
esac
printf '%s\n' "$answer" >&2
exit 1
