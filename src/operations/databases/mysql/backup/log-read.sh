# shellcheck shell=sh
# Prints the format description of the binary log $1, and its events from offset $2 to offset $3.
set -e
part() { tail -c +$(($2 + 1)) "$1" 2>/dev/null | head -c $(($3 - $2)); }
length=$(od -An -tu4 -j13 -N4 "$1")
[ "$2" = 4 ] || part "$1" 4 $((4 + length))
part "$@"
