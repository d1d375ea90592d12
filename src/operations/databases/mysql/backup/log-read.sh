# shellcheck shell=sh
# Prints part of a binary log. Arguments: the file, the start offset and the end offset.
# The output always begins with the log's first event, the format description at offset 4.
set -e
part() { tail -c +$(($2 + 1)) "$1" 2>/dev/null | head -c $(($3 - $2)); }
length=$(od -An -tu4 -j13 -N4 "$1")
[ "$2" = 4 ] || part "$1" 4 $((4 + length))
part "$@"
