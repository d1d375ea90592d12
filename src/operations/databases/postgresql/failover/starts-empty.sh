# shellcheck shell=sh
# The arguments are the data directory, the recorded system identifier, and a time in seconds. The control file begins
# with the identifier, whose upper half is the time of initdb. Prints nothing if the answer is unknown.
if said=$(LC_ALL=C od -An -td8 -N8 "$1/global/pg_control" 2>&1); then
  found=$(printf '%s\n' "$said" | sed -nE 's/^ *(-?[0-9]+) *$/\1/p')
  if [ "$found" = "$2" ]; then
    echo recorded
  elif [ -n "$found" ] && [ $(((found >> 32) & 4294967295)) -ge "$3" ]; then
    echo empty
  fi
else
  case $said in *'No such file'*) echo empty ;; esac
fi
