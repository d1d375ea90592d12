# shellcheck shell=sh disable=SC2154
# Finds the place of the copy that moving-keys.sh keeps. If it exists, prints its target, its age in seconds, the
# numbers of keys that are missing and doubtful, whether a person has asked for it to be put back, and its path.
directory=$(cli CONFIG GET dir 2>/dev/null | sed -n 2p)
[ -d "$directory" ] || directory=$(readlink "/proc/$(printf '%s\n' "$server" | tr -d '\r' | sed -n 's/^process_id://p')/cwd")
copy=$directory/perdure-moving-keys
if [ -e "$copy/target" ]; then
  age=$(($(date +%s) - $(date -r "$copy/target" +%s)))
  missing=$(cat "$copy/missing" 2>/dev/null) doubtful=$(cat "$copy/doubtful" 2>/dev/null)
  if [ -e "$copy/put-back" ]; then wanted=yes; else wanted=no; fi
  echo "moving_keys:$(cat "$copy/target") $age ${missing:-0} ${doubtful:-0} $wanted $copy"
fi
