# shellcheck shell=sh
# "resolve PATH...": prints each path with its symbolic links resolved.
# "others DIRECTORY LOCATION...": prints the entries of DIRECTORY that lie outside every LOCATION. Sockets and empty
# directories are left out.
if [ "$1" = resolve ]; then
  shift
  for path; do readlink -f "$path" 2>/dev/null || printf '%s\n' "$path"; done
  exit 0
fi
walk() (
  directory=$1
  shift
  [ -r "$directory" ] || printf '%s\n' "$directory"
  for name in "$directory"/* "$directory"/.[!.]* "$directory"/..?*; do
    for location; do
      case $location in "$name") continue 2 ;; "$name"/*) walk "$name" "$@"; continue 2 ;; esac
    done
    if [ -d "$name" ]; then
      if { [ "${name##*/}" = lost+found ] && [ ! -r "$name" ]; } || [ -z "$(ls -A "$name" 2>&1)" ]; then continue; fi
    elif [ ! -f "$name" ]; then continue; fi
    printf '%s\n' "$name"
  done
)
shift
walk "$@"
