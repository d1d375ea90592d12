# shellcheck shell=sh disable=SC2154
copy=$(cat)
[ "$(printf '%s\n' "$copy" | tail -n 1)" = end ] || fail "the leader's settings were cut short"
printf '%s\n' "$copy" | put "$LEADER_SETTINGS"
