# shellcheck shell=sh
tab=$(printf '\t')
# row FIELD...: prints the fields as one tab-separated line. A backup profile's `survey` and `count` commands use this
# output format.
row() { (IFS=$tab; printf '%s\n' "$*"); }
# location ROLE: prints the path where the backed-up database kept one kind of file, as in `location wal`.
# $LOCATIONS lists the paths that the `survey` command found, one "ROLE<tab>PATH" per line.
location() { printf '%s\n' "${LOCATIONS:-}" | sed -n "s/^$1$tab//p"; }
skip() { row skipped "$1"; exit 0; }
