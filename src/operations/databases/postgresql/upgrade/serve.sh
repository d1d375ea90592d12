# shellcheck shell=sh disable=SC2154
# pg_upgrade runs in the new image, but also needs the programs of the old PostgreSQL version. Those programs depend on
# the old image's libraries, locales and extensions. So this script waits in a container of the old image, and runs them
# whenever call.sh writes a request. A request lists the data directory, the program and its arguments, one per line.
trap 'exit 1' TERM
cd "$work" || exit 1
umask 022
libraries >libraries.old
while :; do
  until [ -e request ]; do sleep 0.02; done
  set --
  while IFS= read -r word; do set -- "$@" "$word"; done <request
  rm -f request output
  as_owner "$1"
  shift
  LC_ALL=C $as "$@" >output 2>&1 </dev/null
  echo $? >status.new
  mv status.new status
done
