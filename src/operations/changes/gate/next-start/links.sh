# shellcheck shell=sh disable=SC2154
# Prints "link KIND<tab>PATH<tab>TARGET" for the symbolic links in $directory that lead to some data. KIND is d for a
# directory, and f for a file.
(
  [ -n "$directory" ] && cd "$directory" || exit
  find . -maxdepth 2 -type l | while IFS= read -r link; do
    target=$(readlink -f "$link") || continue
    [ -n "$(find "$target" -type f -size +0 ! -path '*/pgsql_tmp/*' | head -n 1)" ] || continue
    kind=f
    [ ! -d "$target" ] || kind=d
    printf 'link %s\t%s\t%s\n' $kind "${link#./}" "$target"
  done
) 2>/dev/null
:
