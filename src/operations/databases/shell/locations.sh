# shellcheck shell=sh
tab=$(printf '\t')
# row FIELD...: prints one line of a survey or a count.
row() { (IFS=$tab; printf '%s\n' "$*"); }
# location ROLE: the path that the survey gave this role, from the lines in $LOCATIONS.
location() { printf '%s\n' "${LOCATIONS:-}" | sed -n "s/^$1$tab//p"; }
skip() { row skipped "$1"; exit 0; }
