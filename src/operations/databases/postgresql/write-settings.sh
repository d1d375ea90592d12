# shellcheck shell=sh disable=SC2154
# Gives loaded files the configuration that read-settings.sh has printed. The next recovery detaches it from the source.
cd "$PGDATA" || exit 1
umask 077
files=$(cat)
[ "$(printf '%s\n' "$files" | tail -n 1)" = end ] || { echo 'the list of files is incomplete' >&2; exit 1; }
files=$(printf '%s\n' "$files" | sed '$d')
own() { [ "$(id -u)" != 0 ] || chown "$(stat -c %u:%g PG_VERSION)" "$1"; }
printf '%s\n' "$files" | while IFS=: read -r content path; do
  case /$path/ in // | */../*) continue ;; esac
  [ ! -L "./$path" ] || continue
  ! printf '%s\n' "$content" | base64 -d | cmp -s - "./$path" 2>/dev/null || continue
  case $path in */*) mkdir -p "./${path%/*}" && own "./${path%/*}" ;; esac
  printf '%s\n' "$content" | base64 -d >pgsql_tmp.perdure
  own pgsql_tmp.perdure
  sync pgsql_tmp.perdure
  mv pgsql_tmp.perdure "./$path"
done
# The source may have deleted an included file. One that it does not include has no effect under any name.
for path in */*.conf; do
  [ ! -f "$path" ] || [ -L "${path%/*}" ] || printf '%s\n' "$files" | cut -d : -f 2- | grep -qxF -e "$path" || mv "./$path" "./$path.removed"
done
sync .
