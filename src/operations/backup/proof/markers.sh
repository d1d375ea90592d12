# shellcheck shell=sh
# "list DIRECTORY...": prints "empty" or "small", a tab and the path, for each such file directly in a DIRECTORY.
# "create PATH...": creates each file that is missing, with the owner of its directory.
list() {
  for file in "$1"/* "$1"/.[!.]*; do
    if [ ! -f "$file" ] || [ -L "$file" ]; then continue
    elif [ ! -s "$file" ]; then printf 'empty\t%s\n' "$file"
    else
      # Measure only the files that are not numbered, because a database may have thousands of others.
      case ${file##*/} in *[0-9]*) continue ;; esac
      if [ -r "$file" ] && [ "$(wc -c <"$file")" -le 512 ]; then printf 'small\t%s\n' "$file"; fi
    fi
  done
}
create() {
  [ ! -e "$1" ] || return 0
  mkdir -p "${1%/*}/" && true >"$1" || exit 1
  [ "$(id -u)" != 0 ] || chown "$(stat -c %u:%g "${1%/*}/")" "$1" 2>/dev/null
  sync -f "$1" 2>/dev/null || sync
}
action=$1
shift
for path; do if [ "$action" = list ]; then list "$path"; else create "$path"; fi; done
