# shellcheck shell=sh disable=SC2154
# Prints "short" if the append-only files have fewer bytes than the server has written to them.
if [ "${size:-0}" != 0 ] && [ -n "$directory" ] && needs length stat; then
  if [ -n "$folder" ]; then set -- "$directory/$folder"/*; else set -- "$directory/$log"; fi
  if [ -f "$1" ] && [ -r "$1" ] && sizes=$(stat -Lc %s "$@" 2>/dev/null); then
    found=0
    for each in $sizes; do found=$((found + each)); done
    [ "$found" -ge "$size" ] || size=$(written) || exit 1
    [ "$found" -ge "${size:-0}" ] || echo short
  else unknown length 'it is missing or unreadable'; fi
fi

# Prints the command statistics. If users were set at run time, also prints those that the server's own files lack.
printf '%s\n' "$stats"
case $stats in *cmdstat_acl:* | *'cmdstat_acl|setuser:'*) ;; *) exit 0 ;; esac
saved=$(setting aclfile) && users=$(ask ACL USERS) || exit 1
[ -n "$users" ] || { unknown users 'the ACL command is renamed or denied'; exit 0; }
if [ -z "$directory" ]; then
  saved=$(sed -nE 's/^[[:space:]]*aclfile[[:space:]]+//p' "$file" 2>/dev/null | tr -d "\r\"'" | sed -n '$p')
  [ -r "$saved" ] || echo hidden-aclfile
fi
case $saved in '' | /*) ;; *) saved=${directory:-.}/$saved ;; esac
printf '%s\n' "$users" | while read -r user; do
  grep -qsF -e "user $user " "$saved" "$file" </dev/null || echo "unsaved $user"
done
# Prints the hashes of each user's passwords, and those that the server's own files declare.
rules=$(ask ACL LIST) || exit 1
printf '%s\n' "$rules" | while read -r _ user rule; do
  [ "$user" = default ] || echo "passwords $user $(printf '%s\n' "$rule" | tr ' ' '\n' | grep -E '^(#|off$)' | tr '\n' ' ')"
done
cat "$saved" "$file" 2>/dev/null | grep '^ *user ' | tr -d '\r' | while read -r _ user rule; do
  printf '%s\n' "$rule" | tr ' ' '\n' | while read -r word; do
    case $word in
      off | '#'*) echo "declared $user $word" ;;
      '>'*) echo "declared $user #$(printf %s "${word#>}" | sha256sum | cut -c 1-64)" ;;
    esac
  done
done
