# shellcheck shell=sh disable=SC2154
# Finds the place of the copy that moving-keys.sh keeps. If it exists, prints its target, its age in seconds and its path.
directory=$(cli CONFIG GET dir 2>/dev/null | sed -n 2p)
[ -d "$directory" ] || directory=$(readlink "/proc/$(printf '%s\n' "$server" | tr -d '\r' | sed -n 's/^process_id://p')/cwd")
copy=$directory/perdure-moving-keys
[ ! -e "$copy/target" ] || echo "moving_keys:$(cat "$copy/target") $(($(date +%s) - $(date -r "$copy/target" +%s))) $copy"
