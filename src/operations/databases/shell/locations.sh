# shellcheck shell=sh
tab=$(printf '\t')
# row FIELD...: prints one line of a survey or a count.
row() { (IFS=$tab; printf '%s\n' "$*"); }
# location ROLE: prints the path that the backup's survey recorded for one part of the data, such as "wal". $LOCATIONS
# has one line for each part, with its role and its path.
location() { printf '%s\n' "${LOCATIONS:-}" | sed -n "s/^$1$tab//p"; }
skip() { row skipped "$1"; exit 0; }
