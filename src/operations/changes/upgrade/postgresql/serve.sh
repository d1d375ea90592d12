# shellcheck shell=sh disable=SC2154
# This script runs in the old image's container. pg_upgrade needs the programs of both versions, so this script runs the
# old programs on request, where they have their own libraries, locales and extensions. A request has the data
# directory, the program and its arguments, one on each line.
trap 'exit 1' TERM
cd "$work" || exit 1
umask 022
libraries >libraries.old
while :; do
  until [ -e request ]; do sleep 0.1; done
  set --
  while IFS= read -r word; do set -- "$@" "$word"; done <request
  rm -f request output
  as_owner "$1"
  shift
  LC_ALL=C $as "$@" >output 2>&1 </dev/null
  echo $? >status.new
  mv status.new status
done
