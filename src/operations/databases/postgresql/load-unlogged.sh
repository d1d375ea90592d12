# shellcheck shell=sh
# Runs the output of save-unlogged.sh, which arrives on descriptor 3.
conflicts=$(sql -d postgres <&3)
[ -z "$conflicts" ] || { printf 'clients have already reused keys in %s\n' "$conflicts" >&2; exit 1; }
