# shellcheck shell=sh
# Succeeds if there is no regular file at or below the path $1. Otherwise prints the first one, and fails. A directory
# that cannot be read counts as a file. The other arguments are mount points to skip. Many images have no `find`.
root=$1; shift
skipped=$(printf '|%s' "$@")'|'
search() {
  if [ -f "$1" ] || { [ -d "$1" ] && ! { [ -r "$1" ] && [ -x "$1" ]; }; }; then
    echo "$1"
    exit 1
  fi
  [ -d "$1" ] || return 0
  for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    case "$skipped$root/lost+found|" in *"|$entry|"*) continue ;; esac
    [ -L "$entry" ] || search "$entry"
  done
}
search "$root"
