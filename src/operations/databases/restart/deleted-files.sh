# shellcheck shell=sh disable=SC2154,SC2010,SC2086
# Prints "deleted SIZE PARENT PATH" for the files below $directory that are deleted and still open. PARENT is 1 if the
# file's directory exists. $pid_file is the server's PID file.
root=$([ -n "$directory" ] && cd "$directory" 2>/dev/null && pwd -P) ||
  { unknown files 'the data directory is unreadable'; exit 0; }
needs deleted stat grep ls id cut sort head sleep || exit 0
# In a container, root may not read the descriptors of another user.
as=''
if [ "$(id -u)" = 0 ]; then
  owner=$(stat -c %u "$root") group=$(stat -c %g "$root")
  if as=$(command -v gosu || command -v su-exec); then as="$as $(stat -c %U "$root")"
  else as="setpriv --reuid $owner --regid $group --clear-groups"; fi
  $as true 2>/dev/null || as=''
fi
if ! { read -r pid <"$pid_file"; } 2>/dev/null; then unknown deleted "the server's PID file is unreadable"
elif ! $as ls -ln "/proc/$pid/fd" 2>/dev/null | grep -q ' -> '; then unknown deleted "the server's /proc/PID/fd is unreadable"; fi
deleted() {
  QUOTING_STYLE=literal $as ls -ln /proc/[0-9]*/fd 2>/dev/null | grep -E '^/proc/| \(deleted\)$' | while read -r line; do
    case $line in
      /proc/*) process=${line%:} ;;
      *" -> $root/"*)
        descriptor=${line%% -> *} path=${line#* -> "$root"/} parent=0
        [ ! -d "$root/${path%/*}" ] || parent=1
        size=$($as stat -Lc %s "$process/${descriptor##* }" 2>/dev/null) &&
          printf 'deleted %s %s %s\n' "$size" $parent "${path% (deleted)}" ;;
    esac
  done
}
# DROP and TRUNCATE hold a deleted file open for a moment, so a file has to be seen twice.
first=$(deleted | grep -v '^deleted 0 ' | cut -d ' ' -f 4- | sort -u | head -n 500)
[ -z "$first" ] || { sleep 1; deleted | grep -F -e "$first"; }
:
